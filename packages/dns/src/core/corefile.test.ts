import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCorefile, serversFor } from '@kubelab/api/corefile';

const COREFILE = `
# as people write them
.:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
    }
    hosts {
       192.0.2.5 Registry.example  mirror.example # both
       fd00::5 registry.example
       fallthrough
    }
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 10
    rewrite name a b
}
corp.example:53 eu.corp.example {
    forward . 10.1.2.3 dns://10.1.2.4:5353
}
`;

test('the hosts, forward and cache plugins of a Corefile take effect, and unsupported settings are reported', () => {
  const config = parseCorefile(COREFILE);
  assert.deepEqual(config.hosts.get('registry.example'), ['192.0.2.5', 'fd00::5']);
  assert.deepEqual(config.hosts.get('mirror.example'), ['192.0.2.5']);
  assert.equal(config.cacheSeconds, 10);
  assert.deepEqual(config.notices, ['the plugin rewrite is not supported']);
  assert.deepEqual(serversFor(config, 'git.CORP.example.'), ['10.1.2.3', '10.1.2.4:5353']);
  assert.deepEqual(serversFor(config, 'corp.example'), ['10.1.2.3', '10.1.2.4:5353']);
  for (const other of ['notcorp.example', 'example.org']) assert.equal(serversFor(config, other), undefined);
});

test('an empty or truncated Corefile is parsed without errors', () => {
  assert.equal(parseCorefile('').forwards.length, 0);
  assert.deepEqual(serversFor(parseCorefile('.:53 {\r\n  forward . 192.0.2.1'), 'a.b'), ['192.0.2.1']);
});

test('parseCorefile reports unsupported plugins and options, and settings that the built-in DNS server ignores', () => {
  const usual = COREFILE.replace('rewrite name a b', '');
  const notices = (from: string, to: string) =>
    parseCorefile(usual.replace(from, to), 'cluster.local').notices;
  assert.deepEqual(notices('', ''), []);
  assert.deepEqual(notices('errors', 'log'), []);
  assert.deepEqual(notices('max_concurrent 1000', 'force_tcp'), [
    'the option "force_tcp" of forward is not supported',
  ]);
  assert.deepEqual(notices('cluster.local', 'cluster.local internal'), [
    'cluster DNS names are always served, and only under cluster.local',
  ]);
  assert.deepEqual(notices('forward . /etc/resolv.conf', 'health'), [
    'external names are forwarded even without the forward plugin',
  ]);
});
