import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { upstreamServers } from './upstream.ts';

test("only upstream servers that are reachable from the node's network namespace are used", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-dns-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = async (name: string, text: string) => {
    const path = join(folder, name);
    await writeFile(path, text);
    return path;
  };
  const resolved = await file('resolved', 'nameserver 192.0.2.1\nnameserver 192.0.2.2\n');
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ["Docker's resolver within a container", 'nameserver 127.0.0.11\noptions ndots:0\n', ['127.0.0.11']],
    ['the systemd-resolved stub', 'nameserver 127.0.0.53\n', ['192.0.2.1', '192.0.2.2']],
    ['a remote server and a loopback one', 'nameserver 127.0.0.1\nnameserver 192.0.2.9\n', ['192.0.2.9']],
  ];
  for (const [title, text, want] of cases) {
    assert.deepEqual(await upstreamServers([await file('resolv.conf', text), resolved]), want, title);
  }
});
