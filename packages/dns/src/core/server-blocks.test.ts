import assert from 'node:assert/strict';
import { test } from 'node:test';
import { serverBlocks } from './server-blocks.ts';

const COREFILE = `.:53 {
    errors
    health {
       lameduck 5s
    }
    kubernetes cluster.local in-addr.arpa {
       pods insecure
       ttl 30
    }
    forward . /etc/resolv.conf
    cache 30
}
`;

const edited = (from: string, to: string) =>
  serverBlocks(COREFILE.replace(from, to), 'Corefile', (path) => path === '/etc/resolv.conf');

test("an invalid Corefile is rejected with CoreDNS's message", () => {
  for (const [from, to, message] of [
    ['kubernetes', 'kubernetez', "Corefile:6 - Error during parsing: Unknown directive 'kubernetez'"],
    ['forward', 'proxy', "Corefile:10 - Error during parsing: Unknown directive 'proxy'"],
    ['pods', 'pod', "plugin/kubernetes: Corefile:7 - Error during parsing: unknown property 'pod'"],
    ['30\n}', '30', "Corefile:11 - Syntax error: Unexpected token '30', expecting '}'"],
    [
      '30\n}',
      '30\n}\n}',
      "Corefile:13 - Error during parsing: Unexpected '}' because no matching opening brace",
    ],
    ['resolv.conf', 'resolve.conf', 'plugin/forward: not an IP address or file: "/etc/resolve.conf"'],
    [
      '. /etc/resolv.conf',
      '.',
      "plugin/forward: Corefile:10 - Error during parsing: Wrong argument count or unexpected line ending after '.'",
    ],
    ['.:53', '.:53 .', 'cannot serve dns://.:53 - it is already defined'],
    [COREFILE, '# nothing', 'Corefile has no server block'],
    ['errors', 'acl', 'plugin/acl: kubelab cannot enforce access rules'],
  ] as const)
    assert.throws(() => edited(from, to), { message });
});

test('settings that only CoreDNS implements are reported, and the others are not', () => {
  const notices = (from: string, to: string) => edited(from, to).flatMap((block) => block.notices);
  assert.deepEqual(notices('errors', 'log . "{remote} # {name}" # a comment }'), []);
  assert.deepEqual(notices('/etc/resolv.conf', '10.0.0.1 dns://10.0.0.2:54 [fd00::1]:53 fd00::2'), []);
  assert.deepEqual(notices('errors', 'rewrite name a b'), ['the plugin rewrite is not supported']);
  assert.deepEqual(notices('insecure', 'verified'), [
    'the option "pods verified" of kubernetes is not supported',
  ]);
});
