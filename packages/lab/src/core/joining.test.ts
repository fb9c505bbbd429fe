import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { freeNodeAddress, freeNodeName, parseLinks, parseToken, planJoined } from './joining.ts';
import type { JoinedLab } from './plan.ts';
import { memberCommand } from './member-command.ts';

const joined: JoinedLab = {
  lab: 'school',
  driver: 'netns',
  runtime: 'docker',
  timings: 'lab',
  memberCidr: '10.89.7.0/24',
  clusterCidr: '10.244.0.0/16',
  serviceCidr: '10.96.0.0/16',
  dnsIp: '10.96.0.10',
  clusterDomain: 'cluster.local',
  nodeCpu: '2',
  nodeMemory: '1Gi',
  internalServer: 'https://10.89.7.31:6443',
  server: 'https://10.89.7.31:6443',
  images: 'https://10.89.7.32:5443',
};

suite('joining a node to a cluster', () => {
  test("tokens have kubeadm's format", () => {
    assert.deepEqual(parseToken('abcdef.0123456789abcdef'), { id: 'abcdef', secret: '0123456789abcdef' });
    for (const text of ['', 'abcdef', 'ABCDEF.0123456789abcdef', 'abcdef.0123456789abcdef '])
      assert.equal(parseToken(text), undefined, text);
  });

  test('a joining node is assigned the first free joined-N name and the highest free node IP address', () => {
    assert.equal(freeNodeName(new Set(['node-1', 'joined-1', 'joined-3'])), 'joined-2');
    const taken = new Set(['10.89.7.101', '10.89.7.200']);
    assert.deepEqual(freeNodeAddress('10.89.7.0/24', taken), { address: '10.89.7.199', index: 99 });
    const all = new Set(Array.from({ length: 256 }, (_, last) => `10.89.7.${last}`));
    assert.equal(freeNodeAddress('10.89.7.0/24', all), undefined);
  });

  test('parseLinks ignores entries with an invalid VNI, an invalid machine address or malformed JSON', () => {
    const link = { address: '10.89.7.200', machine: '192.0.2.7', vni: 77 };
    const others = [{ ...link, vni: 0 }, { ...link, vni: 2 ** 24 }, { ...link, machine: '-V' }, null, 7];
    const texts = [link, ...others].map((each) => JSON.stringify(each));
    const data = Object.fromEntries([...texts, '{'].map((text, i) => [`node-${i}`, text]));
    assert.deepEqual(parseLinks(data), [link]);
    assert.deepEqual(parseLinks(undefined), []);
  });

  test("a joining node starts with the lab's API server, image server and node capacity, and a bootstrap kubeconfig", () => {
    const node = { name: 'joined-1', folderName: 'here', driver: 'netns' } as const;
    const plan = planJoined(joined, node, { address: '10.89.7.200', index: 100, kubeletPort: 10_250 });
    const [member] = plan.members;
    assert.ok(member);
    const words = memberCommand(plan, member, { config: '/c', data: '/d' });
    for (const word of [
      '--master=https://10.89.7.31:6443',
      '--node-ip=10.89.7.200',
      '--images-endpoint=https://10.89.7.32:5443',
      '--bootstrap-kubeconfig=/c/bootstrap-kubelet.conf',
      '--node-capacity=cpu=2,memory=1Gi,pods=110',
    ])
      assert.ok(words.includes(word), word);
  });
});
