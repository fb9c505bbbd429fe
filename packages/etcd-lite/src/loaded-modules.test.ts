import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const TELLS_WHAT_IT_LOADS = `
  const { registerHooks } = await import('node:module');
  registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });
  await import(${JSON.stringify(new URL('./main.ts', import.meta.url))});
`;
/**
 * Modules that must be loaded lazily, because each costs megabytes per member and most members never need
 * them. See `GrpcServer` for why `node:http` is included.
 */
const LATER = /^node:https?$|node_modules\/(@grpc|jose|bcryptjs|prom-client|yaml)\//;

test('a member starts without loading optional libraries', async () => {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '-e', TELLS_WHAT_IT_LOADS],
    { cwd: import.meta.dirname },
  );
  const urls = stdout.trim().split('\n');
  assert.ok(urls.includes('node:http2') && urls.some((url) => url.includes('node_modules/protobufjs/')));
  assert.deepEqual(
    urls.filter((url) => LATER.test(url)),
    [],
  );
});
