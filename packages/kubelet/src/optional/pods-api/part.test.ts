import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { Pod } from '@kubelab/api';
import { objectOfProtobuf, protobufBody } from '@kubelab/api/server';
import { eventually } from '@kubelab/component-base/testing';
import { loadProto, StatusCode } from '@kubelab/rpc';
import { Channel } from '@kubelab/rpc/client';
import { startTestKubelet, testPod } from '../../testing/test-kubelet.ts';

function summary(bytes: Uint8Array): string {
  const { metadata, status } = objectOfProtobuf(protobufBody(Pod, bytes)) as unknown as Pod;
  return `${metadata.name} ${status?.phase ?? '-'}`;
}

test("the pods API lists, gets and watches the node's pods", async (t) => {
  const folder = await mkdtemp('/tmp/pods-'); // the temporary folder of macOS is too long for a socket
  const { client, stop } = await startTestKubelet({ rootDir: folder, pluginDir: folder });
  const channel = new Channel(`unix://${folder}/pods-api/pods-api.sock`, { keepaliveTimeMs: 0 });
  t.after(async () => {
    channel.close();
    await stop();
    await rm(folder, { recursive: true, force: true });
  });
  const service = loadProto('kubelet-pods').service('v1alpha1.Pods');
  const { uid } = (await client.create(Pod, testPod('web'))).metadata;
  await eventually('the pod runs', () => client.objects(Pod)[0]?.status?.phase === 'Running');

  const { pods } = await channel.unary<{ pods: Uint8Array[] }>(service, 'ListPods', {});
  const get = (podUID: string) => channel.unary<{ pod: Uint8Array }>(service, 'GetPod', { podUID });
  assert.deepEqual([...pods, (await get(uid)).pod].map(summary), ['web Running', 'web Running']);
  await assert.rejects(get('other'), { code: StatusCode.NOT_FOUND });

  const events: string[] = [];
  const stream = channel.serverStream(service, 'WatchPods', {});
  stream.on('data', ({ type, pod }) => events.push(pod.length === 0 ? `${type}` : `${type} ${summary(pod)}`));
  await eventually('the list has ended', () => events.length === 2);
  await client.create(Pod, testPod('new'));
  await eventually('the new pod runs', () => events.at(-1)?.endsWith('new Running'));
  await client.delete(Pod, { namespace: 'default', name: 'web' });
  await eventually('the first pod is gone', () => events.at(-1) === '3 web -');
  stream.destroy();
  assert.match(events.join(), /^1 web Running,4,1 new \w+,(2 [\w ]+,)+3 web -$/);
});
