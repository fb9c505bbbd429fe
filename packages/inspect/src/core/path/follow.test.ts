import assert from 'node:assert/strict';
import { test } from 'node:test';
import { predictRoute } from '../../../../ingress/src/predict.ts';
import { cluster, make, NOW, node, type Stored } from '../../testing/fake-cluster.ts';
import { answer, ingress, one, scene } from '../../testing/scene.ts';
import { CONFIG_MAPS, INGRESS_CLASSES, INGRESSES, PODS, SECRETS } from '../why/kinds.ts';
import { followRequest, renderPath } from './follow.ts';

test('a name that coredns-custom may define is not reported as missing', async () => {
  const system = { namespace: 'kube-system' };
  const dns = make(
    PODS,
    'coredns',
    { spec: { containers: [] } },
    { ...system, labels: { 'k8s-app': 'kube-dns' } },
  );
  const Corefile = '.:53 {\n kubernetes cluster.local\n forward . /etc/resolv.conf\n}\n';
  const coredns = make(CONFIG_MAPS, 'coredns', { data: { Corefile } }, system);
  const outcomeWith = async (data: object) => {
    const custom = make(CONFIG_MAPS, 'coredns-custom', { data }, system);
    const question = 'front-0 --to http://a.other.svc.cluster.local';
    return (await answer(scene(question, one('front'), one('a'), dns, coredns, custom))).outcome;
  };

  assert.equal(
    await outcomeWith({ 'alias.override': 'rewrite name a.other.svc.cluster.local a.n.svc.cluster.local' }),
    'unknown',
  );
  assert.equal(await outcomeWith({ 'notes.txt': 'CoreDNS does not import this key' }), 'problem');
});

test('a request to localhost is traced only through the nodes where an installed controller uses port 80', async () => {
  const container = { ports: [{ containerPort: 80, hostPort: 80, protocol: 'TCP' }] };
  const onDeadNode = [node('dead', {}, 'Unknown'), ...one('lost', { container, nodeName: 'dead' })];
  const objects = [
    node('second'),
    ...onDeadNode,
    ...one('traefik', { container }),
    ...one('a'),
    ...ingress(),
  ];
  const follow = async (...more: Stored[]) => {
    const { read, readText } = cluster([...objects, ...more]);
    const forwards = [{ hostPort: 6080, port: 80 }];
    return followRequest(read, { to: 'http://b.localhost:6080', forwards, readText, predictRoute }, NOW);
  };

  const path = await follow(make(INGRESS_CLASSES, 'traefik', { spec: { controller: 'traefik.io/ingress' } }));
  assert.equal(path.outcome, 'healthy', renderPath(path));
  assert.match(renderPath(path), /is a hostPort of traefik-0/);
  // Without another class, the built-in controller still listens on the second node, and has no such route.
  assert.equal((await follow()).outcome, 'problem');
});

test('a request to an Ingress of the class nginx is predicted with its Secret', async () => {
  const annotations = {
    'nginx.ingress.kubernetes.io/auth-type': 'basic',
    'nginx.ingress.kubernetes.io/auth-secret': 'users',
  };
  const backend = { service: { name: 'a', port: { number: 80 } } };
  const rules = [{ host: 'a.localhost', http: { paths: [{ path: '/app', pathType: 'Prefix', backend }] } }];
  const objects = [
    ...one('a'),
    ...ingress({ ingressClassName: 'nginx', rules }),
    make(INGRESSES, 'a', {}, { annotations }),
  ];
  const users = make(SECRETS, 'users', { data: { auth: btoa('ann:{PLAIN}secret') } });
  const follow = async (path: string, ...more: Stored[]) => {
    const { read, readText } = cluster([...objects, ...more]);
    const forwards = [{ hostPort: 6080, port: 80 }];
    const to = `http://a.localhost:6080${path}`;
    return renderPath(await followRequest(read, { to, forwards, readText, predictRoute }, NOW));
  };

  assert.match(await follow('/app', users), /checks the client's address or credentials/);
  assert.match(await follow('/app'), /responds with 503/);
  assert.match(await follow('/other', users), /No rule matches a.localhost\/other/);
});
