import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compileRules, fullScript, TABLE } from '../index.ts';

test('compileRules accepts a port without the externalAddresses and everywhere fields', () => {
  const targets = [{ address: '10.244.1.2', port: 8080 }];
  const port = {
    id: 'default/web:http/tcp/80',
    protocol: 'tcp',
    port: 80,
    addresses: ['10.96.0.7'],
    internal: targets,
    external: targets,
    keepsSource: false,
  } as const;
  const settings = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false };
  const script = fullScript(TABLE, compileRules([port], settings));
  assert.match(script, /10\.96\.0\.7 \. tcp \. 80 : goto/);
  assert.match(script, /dnat .* 10\.244\.1\.2 \. 8080/);
});
