/**
 * Runs the steps in which the user changes objects and files. They use HTTP, because kubectl is slow to
 * start.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { must } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { stringify } from 'yaml';
import { type Item, PATCHES } from '../beside/connection.ts';
import { TEST_IMAGE } from '../support/test-image.ts';
import { succeed } from './commands.ts';
import { membersOf, volumeFile } from './members.ts';
import { evictsPods, type Model } from './model.ts';
import type { Step, UserAction } from './sequence.ts';
import { readKubeconfig, type Session } from './session.ts';

export const CORE = '/api/v1/namespaces/default';
export const APPS = '/apis/apps/v1/namespaces/default';
export const OWN_NAMESPACE = 'homework';
/** How long the cluster may take for anything that no command waits for. */
export const PATIENCE_MS = 90_000;

export function isUserAction(step: Step): step is UserAction {
  return /^(configmap|\w+ pod|scale|label|write \w+|edit kubeconfig|expose|update)$/.test(step.do);
}

export async function act(session: Session, { setup }: Model, action: UserAction): Promise<void> {
  if (action.do === 'write file') {
    const script = `mkdir -p ${dirname(action.path)}; printf ${action.text} >${action.path}`;
    return void (await succeed(session, ['shell', action.node, '--', 'sh', '-ec', script]));
  }
  session.transcript.push(`# ${Object.values(action).join(' ')}`);

  const put = (base: string, kind: string, name: string, fields: object) =>
    eventually(`${kind} ${name} is applied`, () => apply(session, base, kind, name, fields), PATIENCE_MS);
  const remove = (path: string) =>
    eventually(
      `${path} is deleted`,
      async () => [200, 404].includes((await session.request({ method: 'DELETE', path })).code),
      PATIENCE_MS,
    );

  switch (action.do) {
    case 'configmap':
      if (action.text === undefined) await remove(`${CORE}/configmaps/${action.name}`);
      else await put(CORE, 'ConfigMap', action.name, { data: { text: action.text } });
      break;
    case 'run pod': {
      const pod = await put(CORE, 'Pod', action.name, { spec: { ...podSpec(setup), nodeName: action.node } });
      session.uids.set(action.name, pod.metadata.uid);
      break;
    }
    case 'delete pod':
      await remove(`${CORE}/pods/${action.name}?gracePeriodSeconds=0`);
      break;
    case 'scale':
      await put(APPS, 'Deployment', 'web', deployment(setup, 'web', action.replicas));
      break;
    case 'expose': {
      const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 8080 }] };
      await put(CORE, 'Service', 'web', { spec });
      break;
    }
    case 'label':
      await put('/api/v1', 'Node', action.node, { metadata: { labels: { own: action.text } } });
      break;
    case 'write volume': {
      const metadata = { annotations: { 'volume.kubernetes.io/selected-node': action.node } };
      const spec = {
        storageClassName: 'standard',
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: '1Mi' } },
      };
      const boundVolume = async () =>
        (
          (await put(CORE, 'PersistentVolumeClaim', action.node, { metadata, spec })).spec as {
            volumeName?: string;
          }
        ).volumeName;
      const volume = await eventually('the claim is bound', boundVolume, PATIENCE_MS);

      const node = must((await membersOf(session, setup)).get(action.node));
      const file = volumeFile(session, setup, node, volume);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, action.text);
      break;
    }
    case 'edit kubeconfig':
      await editKubeconfig(session.lab.kubeconfig, action.switchesUser === true);
      break;
    case 'update':
  }
}

export function apply(
  session: Session,
  base: string,
  kind: string,
  name: string,
  fields: { metadata?: object; spec?: object },
) {
  const apiVersion = base === APPS ? 'apps/v1' : 'v1';
  return session.ask<Item>({
    method: 'PATCH',
    path: `${base}/${kind.toLowerCase()}s/${name}?fieldManager=user&force=true`,
    headers: { 'content-type': PATCHES.apply },
    body: { apiVersion, kind, ...fields, metadata: { name, ...fields.metadata } },
  });
}

export function podSpec(setup: Model['setup']): object {
  const conditions = evictsPods(setup) ? [] : ['unreachable', 'not-ready'];
  return {
    containers: [{ name: 'web', image: TEST_IMAGE }],
    terminationGracePeriodSeconds: 2,
    tolerations: [
      { key: 'dedicated', operator: 'Exists' },
      ...conditions.map((name) => ({
        key: `node.kubernetes.io/${name}`,
        operator: 'Exists',
        effect: 'NoExecute',
      })),
    ],
  };
}

export function deployment(setup: Model['setup'], app: string, replicas: number, more: object = {}): object {
  const template = { metadata: { labels: { app } }, spec: podSpec(setup) };
  return { spec: { replicas, selector: { matchLabels: { app } }, template, ...more } };
}

/**
 * Sets a namespace, and can switch to a user without permissions. Like kubectl, it saves the file as YAML.
 */
async function editKubeconfig(path: string, switchesUser: boolean): Promise<void> {
  const config = readKubeconfig(path);
  const { context } = must(config.contexts[0]);
  context.namespace = OWN_NAMESPACE;

  if (switchesUser && config['current-context'] !== 'student') {
    config.users.push({ name: 'student', user: { token: 'unknown' } });
    config.contexts.push({ name: 'student', context: { ...context, user: 'student' } });
    config['current-context'] = 'student';
  }
  await writeFile(path, stringify(config));
}
