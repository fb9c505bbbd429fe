import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Service } from '@kubelab/api';
import type { LabPlan, PublishedPort } from '@kubelab/lab/plan';
import { describeReach } from './service-reach.ts';

const port = { port: 80, nodePort: 30_010, protocol: 'TCP' };
const own: PublishedPort = { namespace: 'shop', name: 'web', port: 80, hostPort: 30_010, kind: 'node port' };

function reach(spec: object, plan: Partial<LabPlan>, published?: PublishedPort[]): string {
  const service = {
    metadata: { namespace: 'shop', name: 'web' },
    spec: { type: 'NodePort', ports: [port], ...spec },
  };
  const lab = { name: 'lab', driver: 'docker', publishServices: 'node-ports', members: [], ...plan };
  return describeReach(service as Service, lab as LabPlan, published).join('\n');
}

test('a published port is shown as a URL, and an unavailable one with its reason and another way', () => {
  assert.equal(reach({}, {}, [own]), 'http://localhost:30010 (node port)');
  assert.equal(
    reach({}, { name: 'b' }, [{ ...own, problem: 'it is busy' }]),
    'The node port 30010 is not published on localhost: it is busy.\n' +
      'Run "kubelab open svc/web -n shop --name b" to get an address.',
  );
  assert.match(
    reach({ ports: [port, { ...port, protocol: 'UDP' }] }, {}, [own]),
    /\n.*80\/UDP is not on localhost/,
  );
});

test('each lab that does not publish the port says what to run', () => {
  assert.match(reach({}, { publishServices: undefined }), /"kubelab up --publish-services node-ports"/);
  assert.match(reach({ type: 'LoadBalancer' }, {}, [own]), /"kubelab up --publish-services all"/);
  assert.match(reach({}, {}), /"kubelab start"/);
  const compose = { project: 'p', network: 'n', containers: {} };
  assert.match(
    reach({}, { publishServices: undefined, compose }),
    /localhost:30010.*Linux.*\nOtherwise, run "kubelab open/,
  );
  assert.match(reach({}, { driver: 'hollow' }), /hollow nodes/);
  assert.equal(reach({ type: 'ExternalName' }, {}), '');
});
