import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { lastError } from './last-error.ts';

suite("finding the last error in a component's log", () => {
  const cases: readonly (readonly [string, readonly string[], string])[] = [
    [
      'the last error, with its cause',
      [
        '{"level":"error","msg":"start failed","err":{"message":"listen EADDRINUSE: 127.0.0.1:6443"}}',
        '{"level":"info","msg":"serving"}',
        '',
      ],
      'start failed: listen EADDRINUSE: 127.0.0.1:6443',
    ],
    ['an error without a cause', ['{"level":"error","msg":"lease lost"}'], 'lease lost'],
    ['the last plain line, if there is no error', ['node: bad option: --x', ''], 'node: bad option: --x'],
    [
      'the flag error, not the hint that follows it',
      ['Error: unknown flag: --lisen', "See 'kubelab lb --help' for usage."],
      'Error: unknown flag: --lisen',
    ],
    [
      'a syntax error with its place, and not an error of an earlier process',
      [
        '{"level":"error","msg":"lease lost"}',
        'file:///home/me/kubelab/packages/scheduler/src/scores/pack.ts:12',
        'const x = {',
        '',
        'SyntaxError [ERR_INVALID_TYPESCRIPT_SYNTAX]: Unexpected token',
        '    at parseTypeScript (node:internal/modules/typescript:68:40)',
      ],
      'SyntaxError [ERR_INVALID_TYPESCRIPT_SYNTAX]: Unexpected token (packages/scheduler/src/scores/pack.ts:12)',
    ],
    [
      'the place in the stack of a logged error',
      [
        JSON.stringify({
          level: 'error',
          msg: 'start failed',
          err: { message: 'x is not defined', stack: 'Error\n at f (file:///k/packages/dns/src/a.ts:3:9)' },
        }),
      ],
      'start failed: x is not defined (packages/dns/src/a.ts:3)',
    ],
    ['nothing at all', [], 'no output'],
    [
      "Node's error for a missing module",
      [
        "Error [ERR_MODULE_NOT_FOUND]: Cannot find package 'x'",
        '    at packageResolve',
        '',
        'Node.js v24.0.0',
      ],
      "Error [ERR_MODULE_NOT_FOUND]: Cannot find package 'x'",
    ],
  ];
  for (const [title, lines, want] of cases) test(title, () => assert.equal(lastError(lines), want));
});
