export { type FakeAction, FakeKubeClient, failing } from './fake-kube-client.ts';
export { serveObjects } from './serve-objects.ts';
export { startInformers } from './start-informers.ts';
