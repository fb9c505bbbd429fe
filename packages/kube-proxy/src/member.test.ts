import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { silentLogger, startMember } from '@kubelab/component-base';
import { freePort } from '@kubelab/component-base/testing';
import { kubeProxy } from './member.ts';

// PATH contains only a fake `nft` that records its scripts, so the machine's rules are not touched.
const folder = mkdtempSync(join(tmpdir(), 'kubelab-proxy-'));
writeFileSync(join(folder, 'nft'), `#!/bin/sh\n/bin/cat > '${folder}/script-'$$\n`, { mode: 0o755 });
process.env.PATH = folder;
after(() => rmSync(folder, { recursive: true }));

const start = (kubeconfig: string, ...more: string[]) =>
  startMember(
    kubeProxy,
    [`--kubeconfig=${kubeconfig}`, '--hostname-override=n', '--secure-port=0', ...more],
    {
      log: silentLogger,
    },
  );

test('two proxies in one process each write the rules of their own cluster, and stop cleanly', async (t) => {
  const members = [];
  for (const clusterIP of ['10.96.0.71', '10.96.0.72']) {
    const service = {
      metadata: { name: 'web', namespace: 'default' },
      spec: { clusterIP, ports: [{ port: 80 }] },
    };
    members.push(await start(await serveObjects(t, { services: [service] })));
  }
  await Promise.all(members.map((member) => member.stop()));
  const addresses = readdirSync(folder).flatMap(
    (name) =>
      readFileSync(join(folder, name), 'utf8')
        .match(/10\.96\.0\.7\d/g)
        ?.join() ?? [],
  );
  assert.deepEqual(addresses.toSorted(), ['10.96.0.71', '10.96.0.72']);
});

test('ipvs mode fails to start with a helpful error if IPVS is missing or the scheduler is unknown', async () => {
  await assert.rejects(
    start('none', '--proxy-mode=ipvs'),
    /(no IPVS|needs the program ipvsadm).*"--proxy-mode nftables"/,
  );
  await assert.rejects(start('none', '--proxy-mode=ipvs', '--ipvs-scheduler=best'), /best is not known/);
});

test('the HTTP ports report health and the proxy mode, and the health port does not serve metrics', async (t) => {
  const [health, local] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const startedMs = Date.now();
  const member = await start(
    await serveObjects(t, {}),
    `--healthz-bind-address=${health}`,
    `--metrics-bind-address=${local}`,
  );
  try {
    const body = (await (await fetch(`http://${health}/healthz`)).json()) as {
      healthy: boolean;
      lastUpdated: string;
    };
    assert.equal(body.healthy, true);
    assert.ok(Date.parse(body.lastUpdated) >= startedMs);
    assert.equal((await fetch(`http://${health}/metrics`)).status, 404);
    assert.equal(await (await fetch(`http://${local}/proxyMode`)).text(), 'nftables');
    assert.match(await (await fetch(`http://${local}/metrics`)).text(), /kubeproxy_rules_in_place.* 1/);
  } finally {
    await member.stop();
  }
});
