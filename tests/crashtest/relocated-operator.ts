/**
 * An operator for the test of `crashtest --manifests` without mounts. It takes its paths from a flag, a file
 * and `$TMPDIR`.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { serveWebhooks } from './webhook-server.ts';

const flags = new Map(process.argv.slice(2).map((word) => word.split('=') as [string, string]));
assert.equal(flags.get('--leader-elect'), 'false');
// The configuration file holds a path in a writable volume.
const state = readFileSync(flags.get('--config') ?? '', 'utf8');
assert.notEqual(state, '/etc/kubelab-test/state');
writeFileSync(state, '');
serveWebhooks(Number(flags.get('--port')));

// Copy the ConfigMap `db` to a Secret, with the service account in $KUBECONFIG.
const kubectl = (...words: string[]) => promisify(execFile)('kubectl', words).then(({ stdout }) => stdout);
const read = () => kubectl('get', '--raw=/api/v1/namespaces/default/configmaps/db').catch(() => undefined);
while ((await read()) === undefined) await delay(200);
await kubectl('--namespace=default', 'create', 'secret', 'generic', 'db').catch(() => undefined);
