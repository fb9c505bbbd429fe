import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TEXT_TAGS, textOf } from '@kubelab/ui-common/lesson';
import * as fc from 'fast-check';
import { elementsOf, mapElements, parseMarkdown } from './markdown.ts';
import { needsOf } from './needs.ts';
import { commandsIn, helpIn } from './step-text.ts';
import { terminalText } from './terminal-text.ts';

fc.configureGlobal({ seed: 28 });

const APPLY = 'kubectl apply --force --grace-period=1 --timeout=40s -f -';

const codeOf = (text: string) =>
  elementsOf(parseMarkdown(text), ({ tag }) => tag === 'pre' || tag === 'code').map((each) => [
    textOf(each),
    each.action,
  ]);

test('the {{...}} marker after a code snippet determines whether it can be run or copied', () => {
  assert.deepEqual(codeOf('`a` `b`{{}} `c`{{exec}}, `d`{{exec interrupt}} `e`{{copy}}'), [
    ['a', 'copy'],
    ['b', undefined],
    ['c', 'exec'],
    ['d', 'interrupt'],
    ['e', 'copy'],
  ]);
  assert.deepEqual(
    codeOf(
      '```sh\na\nb\n```{{exec}}\n\n1. x\n   ```\n   c\n   ```{{execute}}\n\n> ```\n> d\n> ```{{}}\n\n```\ne\n```',
    ),
    [
      ['a\nb', 'exec'],
      ['c', 'exec'],
      ['d', undefined],
      ['e', 'copy'],
    ],
  );
});

test('LEARN-1 scripts, styles, event handlers and comments are stripped, but <pod-name> is kept as text', () => {
  const text =
    '<script>a()</script><style>b</style><p onclick="c()" style="d">e <!-- f --><iframe src="g">h</iframe><pod-name></p>';
  assert.deepEqual(parseMarkdown(text), [{ tag: 'p', children: ['e ', '<pod-name>'] }]);
});

test('LEARN-1 any mix of Markdown and HTML is rendered safely, both as HTML elements and as terminal text', async () => {
  const pieces = [
    '<details>',
    '</details>',
    '<summary>',
    '<svg onload=x>',
    '<a href="x">',
    '<table>',
    '<td>',
    '```',
    '```{{exec}}',
    '`',
    '{{exec}}',
  ];
  const more = [
    '\n',
    '\n\n',
    '> ',
    '- ',
    '1. ',
    '|a|b|\n|-|-|\n',
    '# ',
    '![x](y)',
    '\x1b[2J',
    '&#27;',
    '&#155;',
    '<',
    '*',
    'word ',
  ];
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...pieces, ...more), { maxLength: 25 }), (parts) => {
      const tree = parseMarkdown(parts.join(''));
      mapElements(tree, (element) =>
        TEXT_TAGS.includes(element.tag) ? [element] : assert.fail(element.tag),
      );
      assert.doesNotMatch(terminalText(tree, 40), /(?![\n\t])\p{Cc}/u);
    }),
    { numRuns: 300 },
  );
});

test('text that is nested too deeply is rejected', () => {
  assert.throws(() => parseMarkdown('<div>'.repeat(500)), /nested more than 40 deep/);
});

test('terminal output wraps prose but not commands, and formats lists and tables', () => {
  const text =
    '## Look\nOne two three four `k get pods -o wide` five.\n\n```\nk get nodes --show-labels -o wide\n```\n\n3. a\n4. b\n\n|x|y|\n|-|-|\n|long|`a b`|';
  assert.equal(
    terminalText(parseMarkdown(text), 24),
    'Look\n----\n\nOne two three four\n`k get pods -o wide`\nfive.\n\n    k get nodes --show-labels -o wide\n\n3. a\n4. b\n\nx      y\nlong   `a b`',
  );
});

test('in the terminal, a link to source code shows its excerpt if that is short, and otherwise only the file path', () => {
  const shown = (text: string) =>
    terminalText(
      [{ tag: 'p', children: [{ tag: 'a', children: ['a.ts'], source: { path: 'a.ts', text } }] }],
      40,
    );
  assert.equal(shown('one\ntwo'), 'a.ts\n\n    one\n    two');
  assert.equal(shown('line\n'.repeat(40)), 'a.ts');
});

test("commandsIn returns a step's {{exec}} code and the shell blocks in its solution, but ignores code in its tip", () => {
  const step = parseMarkdown(
    [
      '`first`{{exec}} `copied`',
      '<details><summary>Tip</summary>\n<br>\n```\ntip\n```{{exec}}\n</details>',
      '<details><summary>Show the solution</summary>\n```bash\n$ second\n```\n```yaml\na: b\n```\n</details>',
      '<details><summary>Solution</summary>\n\n```\noutput\n```\n```plain\nthird\n```{{exec}}\n</details>',
    ].join('\n\n'),
  );
  assert.deepEqual(commandsIn(step), ['first', 'second', 'third']);
  assert.equal(helpIn(step, 'hint').map(textOf).join('').trim(), 'tip');
});

test("a lesson's requirements come from the commands that it runs, not from command names in comments or arguments", () => {
  const code = [
    '# kubeadm init',
    'kubectl get service web; kubectl create service clusterip x; echo "no helm here"',
    'ssh node01 systemctl stop kubelet',
    'apt-get install -y yq && yq . a | python3 -m json.tool | column -t',
    'kubectl run a --image=nginx:1.27 --image $IMAGE',
    '  - image: "registry.example/b@sha256:12"',
  ];
  const { impossible, systemd, programs, images } = needsOf(code.join('\n'), '[open]({{TRAFFIC_HOST1_80}})');
  assert.deepEqual(
    impossible.map((each) => each.split(':')[0]),
    ["Killercoda's links to ports", 'packages from apt, which require network access and the docker driver'],
  );
  assert.deepEqual(systemd, ['systemd']);
  assert.deepEqual(programs, ['apt-get', 'python3', 'column']);
  assert.deepEqual(images, ['nginx:1.27', 'registry.example/b@sha256:12']);
});

test('a lesson needs systemd if it uses node tools such as crictl, or the files that kubeadm creates', () => {
  const needsSystemd = (code: string) => needsOf(code, '').systemd.length > 0;
  for (const code of [
    'id=$(sudo crictl ps -q)',
    'etcdutl snapshot status a.db',
    'cp /etc/kubernetes/admin.conf ~/.kube/config',
    'grep etcd /etc/kubernetes/manifests/kube-apiserver.yaml',
    'kubectl -n kube-system logs kube-scheduler-controlplane',
  ])
    assert.ok(needsSystemd(code), code);
  for (const code of ['helm list', 'cp web.yaml /etc/kubernetes/manifests/', 'echo use crictl'])
    assert.ok(!needsSystemd(code), code);
});

test('">" is removed as a prompt, but kept as a redirection', () => {
  const commands = (code: string) => commandsIn(parseMarkdown(`\`\`\`bash\n${code}\n\`\`\``));
  assert.deepEqual(commands('> export A=1\n> ls'), ['export A=1\nls']);
  for (const code of ['> log\nls', 'ls \\\n> log']) assert.deepEqual(commands(code), [code]);
});

test('without {{exec}} markers, commandsIn returns every shell block and an apply command for every manifest', () => {
  const blocks = [
    '```bash\nfirst\n```\n```\nits output\n```',
    '```yaml\n# A note\nkind: Namespace\n```\n```yaml\nreplicas: 2\n```',
    '<details><summary>Hint</summary>\n```sh\nhinted\n```\n</details>',
    '<details><summary>With one command</summary>\n```sh\nsecond\n```\n</details>',
    '<details><summary>Solution</summary>\n```sh\nthird\n```{{exec}}\n</details>',
  ].join('\n\n');
  const applied = `${APPLY} <<'MANIFEST'\n# A note\nkind: Namespace\nMANIFEST`;
  assert.deepEqual(commandsIn(parseMarkdown(blocks)), ['first', applied, 'second', 'third']);
  assert.deepEqual(commandsIn(parseMarkdown(`\`marked\`{{exec}}\n\n${blocks}`)), ['marked', 'third']);
  assert.deepEqual(commandsIn(parseMarkdown(blocks), 'finish'), ['third']);
});

test("commandsIn returns every shell block of a lesson's solution, even if only one is marked {{exec}}", () => {
  const solution = '```bash\nwork\n```\n```\nits output\n```\n```bash\nlook\n```{{exec}}';
  assert.deepEqual(
    commandsIn(parseMarkdown(`<details><summary>Solution</summary>\n${solution}\n</details>`)),
    ['work', 'look'],
  );
});

test('a YAML block is saved as the file that a later kubectl command applies, unless a command creates that file', () => {
  const before = (next: string) =>
    commandsIn(parseMarkdown(`~~~yaml\nkind: Pod\n~~~\nThen:\n~~~sh\n${next}\n~~~`))[0]?.split(' <<')[0];
  assert.equal(before('kubectl apply -f /opt/web.yaml\nkubectl get pods'), 'cat >/opt/web.yaml');
  assert.equal(before('# Save web.yml\nvi web.yml\nk create -n shop -f web.yml'), 'cat >web.yml');
  for (const next of [
    'kubectl get pod a -o yaml >a.yaml\nkubectl apply -f a.yaml',
    'kubectl apply -f https://one.example/a.yaml',
    'kubectl delete -f a.yaml',
  ])
    assert.equal(before(next), APPLY);
});

test('a YAML block after "vim web.yaml" is saved as web.yaml if a later command uses that file', () => {
  const manifest = (first: string, last: string) =>
    commandsIn(
      parseMarkdown(
        `~~~sh\n${first}\n~~~\n~~~yaml\nkind: Pod\n~~~\n~~~sh\nk get pods\n~~~\n~~~sh\n${last}\n~~~`,
      ),
    )[1]?.split(' <<')[0];
  assert.equal(manifest('cd /srv\nvim web.yaml', 'k apply -f web.yaml'), 'cat >web.yaml');
  assert.equal(manifest('vim web.yaml', 'k get pods'), APPLY);
  assert.equal(manifest('vim web.yaml\nk apply -f web.yaml', 'k delete -f web.yaml'), APPLY);
});

test('needsOf reports commands that use the CoreDNS Deployment or files in ./assets', () => {
  const needy = needsOf(
    'kubectl -n kube-system scale deploy/coredns --replicas=0; k apply -f ./assets/a.yaml',
    '',
  );
  assert.match(needy.systemd.join(), /^the Deployment coredns/);
  assert.deepEqual(needy.assets, ['assets/a.yaml']);
  const { impossible, assets } = needsOf(
    'k -n kube-system edit cm coredns; k apply -f /root/assets/a.yaml',
    '',
  );
  assert.deepEqual([impossible, assets], [[], []]);
});

test('needsOf also finds images in shell variables such as IMAGE, and in "kubectl set image" commands', () => {
  const code = [
    'OLD_IMAGE="shop:1"\nexport IMG=shop:2\nIMAGE=$(cat name)\nIMAGES_SEEN=3',
    'kubectl -n a set image deploy/shop \\\n  web=shop:3',
    'kubectl set image deploy/shop --namespace=a',
  ];
  assert.deepEqual(needsOf(code.join('\n'), '').images, ['shop:1', 'shop:2', 'shop:3']);
});

test('needsOf reports download hosts and Killercoda node IPs, and ignores other URLs and in-cluster addresses', () => {
  const code = [
    'kubectl apply --server-side -n a -f https://one.example/all.yaml',
    'curl -fsSL \\\n  "https://two.example/get.sh" | sh',
    'apt-get -y install tree',
    'echo "see https://three.example/docs"; kubectl annotate pod a docs=https://three.example/docs',
    'curl -k https://shop.example/; curl https://web.default.svc/a https://web.cluster.local/a',
    'curl https://shop.internal/a; curl https://shop.localhost/a; curl https://192.0.2.1/a',
  ];
  const { hosts, impossible } = needsOf(code.join('\n'), '');
  assert.deepEqual(hosts, ['one.example', 'two.example']);
  assert.deepEqual(impossible, ['packages from apt, which require network access and the docker driver']);
  assert.match(needsOf('ping 172.30.2.2', '').impossible.join(), /node addresses/);
});
