import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { kubectlVersions, type Lab, manifest, startLab } from '../testing/lab.ts';
import { startAggregatedServer, type AggregatedServer } from '../testing/start-aggregated-server.ts';

let wardle: AggregatedServer;
let lab: Lab;
const versions = await kubectlVersions(['1.27', '1.30', '1.33']);

suite('kubectl and the kinds of an aggregated API server', () => {
  before(async () => {
    wardle = await startAggregatedServer();
    const [ca, cert, key] = ['proxy-ca.crt', 'proxy.crt', 'proxy.key'].map((name) =>
      join(wardle.folder, name),
    );
    await writeFile(ca ?? '', wardle.frontProxyCa);
    await writeFile(cert ?? '', wardle.frontProxy.cert);
    await writeFile(key ?? '', wardle.frontProxy.key);
    lab = await startLab({
      flags: [
        `--requestheader-client-ca-file=${ca}`,
        `--proxy-client-cert-file=${cert}`,
        `--proxy-client-key-file=${key}`,
      ],
    });
    const service = { apiVersion: 'v1', kind: 'Service', ...wardle.service };
    const apiService = { apiVersion: 'apiregistration.k8s.io/v1', kind: 'APIService', ...wardle.apiService };
    for (const object of [service, apiService]) {
      const { code, stderr } = await lab.kubectl(['create', '-f', await manifest(lab, object.kind, object)]);
      assert.equal(code, 0, stderr);
    }
    await eventually('the aggregated server is available', async () =>
      (await lab.kubectl(['get', 'apiservice', wardle.apiService.metadata.name])).stdout.includes('True'),
    );
  });
  after(async () => {
    await lab.stop();
    await wardle.stop();
  });

  for (const version of versions) {
    test(`kubectl ${version} api-resources, explain and get work for the kinds of an aggregated API server`, async () => {
      const run = async (...args: string[]): Promise<string> => {
        const { code, stdout, stderr } = await lab.kubectl(args, { version });
        assert.equal(code, 0, `kubectl ${args.join(' ')}: ${stdout}${stderr}`);
        return stdout;
      };
      assert.match(await run('api-resources', '--api-group=wardle.example.com'), /flowers +fl +wardle/);
      await eventually('the schema is published', async () =>
        (await lab.kubectl(['explain', 'flower'], { version })).stdout.includes('grows in a garden'),
      );
      assert.match(await run('explain', 'flower.colour'), /colour/);
      assert.match(await run('get', 'flowers'), /^$|NAME/);
    });
  }
});
