import assert from 'node:assert/strict';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { suite, test } from 'node:test';
import { DASHBOARD_USER } from '@kubelab/pki/names';
import { type LabControl, serveControl } from './serve.ts';

const done: string[] = [];
const control: LabControl = {
  read: () => Promise.resolve({ name: 'lab', driver: 'hollow', members: [] }),
  usage: () =>
    Promise.resolve([{ pod: 'etcd-1', container: 'etcd', cpuNanoCores: 5_000_000, memoryBytes: 1024 }]),
  operate(member, operation) {
    if (member !== 'node-1') return Promise.reject(new Error(`no member "${member}" in this lab`));
    done.push(`${operation} ${member}`);
    return Promise.resolve();
  },
};

async function ask(identity: string, method: string, url: string): Promise<number> {
  let code = 0;
  const response = {
    writeHead(status: number) {
      code = status;
      return response;
    },
    end: () => undefined,
  };
  const request = { method, url } as IncomingMessage;
  await serveControl(control, identity, request, response as unknown as ServerResponse);
  return code;
}

suite('control service', () => {
  test('CTRL-1 control requests from any user but the dashboard are rejected with 403', async () => {
    for (const identity of ['', 'system:node:node-1', 'kubernetes-admin'])
      for (const path of ['/v1/members/node-1/kill', '/v1/saves/one', '/v1/back/7'])
        assert.equal(await ask(identity, 'POST', path), 403);
    assert.deepEqual(done, []);
  });

  test('CTRL-1 the control API rejects unknown components (409), unknown operations (404) and wrong methods (405)', async () => {
    assert.equal(await ask(DASHBOARD_USER, 'GET', '/v1/lab'), 200);
    assert.equal(await ask(DASHBOARD_USER, 'POST', '/v1/members/node-1/kill'), 200);
    assert.equal(await ask(DASHBOARD_USER, 'POST', '/v1/members/other/kill'), 409);
    assert.equal(await ask(DASHBOARD_USER, 'POST', '/v1/members/node-1/explode'), 404);
    assert.equal(await ask(DASHBOARD_USER, 'GET', '/v1/members/node-1/kill'), 405);
    assert.deepEqual(done, ['kill node-1']);
  });

  test('API servers can read /stats/summary, but cannot kill a component', async () => {
    const apiServer = 'kube-apiserver-kubelet-client';
    assert.equal(await ask(apiServer, 'GET', '/stats/summary'), 200);
    assert.equal(await ask(apiServer, 'POST', '/v1/members/node-1/kill'), 404);
  });
});
