import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withheldVariables } from './environment.ts';

test("a node gets kubelab's settings, but none of the user's credentials", (t) => {
  const kept = [
    'PATH',
    'LC_ALL',
    'https_proxy',
    'NO_PROXY',
    'KUBELAB_TUNING',
    'NODE_OPTIONS',
    'NODE_V8_COVERAGE',
    'LD_PRELOAD',
    'FAKETIME_TIMESTAMP_FILE',
    'MALLOC_ARENA_MAX',
  ];
  const withheld = [
    'GITHUB_TOKEN',
    'NODE_AUTH_TOKEN',
    'AWS_SECRET_ACCESS_KEY',
    'PATH_TOKEN',
    'MY_KUBELAB_KEY',
    'SUDO_COMMAND',
    'XDG_RUNTIME_DIR',
    'NOTIFY_SOCKET',
  ];
  t.mock.property(process, 'env', Object.fromEntries([...kept, ...withheld].map((name) => [name, 'x'])));
  assert.deepEqual(withheldVariables(), withheld);
});
