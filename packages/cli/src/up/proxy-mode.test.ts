import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { probeNetns } from '@kubelab/lab/netns';
import { composePlan, memberCommand } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';
import { onlyPrograms } from '@kubelab/lab/testing';
import { SILENT } from '../reporter.ts';
import { kernelHasIpvs, proxyChoice, requireProxyMode } from './proxy-mode.ts';

const NO_IPVS = /kernel has no IPVS.*kubelab up --proxy-mode nftables" instead/;
const hasTool = (await missingTools(['ipvsadm'])).length === 0;
const skip = (await kernelHasIpvs())
  ? 'this kernel has IPVS'
  : !(await probeNetns()).ok && 'needs the netns driver';

test('a lab keeps its --proxy-mode and --ipvs-scheduler until those flags are given again', () => {
  const kept = { proxyMode: 'ipvs', ipvsScheduler: 'lc' };
  assert.deepEqual(proxyChoice({}, kept), kept);
  assert.deepEqual(proxyChoice({ 'ipvs-scheduler': 'sh' }, kept), { ...kept, ipvsScheduler: 'sh' });
  assert.equal(proxyChoice({ 'proxy-mode': 'iptables' }, kept).proxyMode, 'iptables');
  const plan = { ...composePlan(), ...kept };
  const node = plan.members.find(({ kind }) => kind === 'node') ?? assert.fail();
  assert.match(
    JSON.stringify(memberCommand(plan, node, { config: '', data: '' })),
    /--proxy-mode=ipvs","--ipvs-scheduler=lc/,
  );
});

test('an unknown --proxy-mode or --ipvs-scheduler is rejected, as is --ipvs-scheduler without ipvs mode', () => {
  assert.throws(() => proxyChoice({ 'proxy-mode': 'ebpf' }, undefined), /"ebpf" for "--proxy-mode"/);
  assert.throws(
    () => proxyChoice({ 'proxy-mode': 'ipvs', 'ipvs-scheduler': 'rr -p' }, undefined),
    /"--ipvs-scheduler" flag/,
  );
  assert.throws(() => proxyChoice({ 'ipvs-scheduler': 'lc' }, undefined), /only has an effect in ipvs mode/);
});

test('the kernel is checked for IPVS only in ipvs mode, and not for hollow nodes', async () => {
  const said: string[] = [];
  const choice = { mayInstall: false, report: { ...SILENT, info: (line: string) => void said.push(line) } };
  const without = () => Promise.resolve(false);
  await assert.rejects(requireProxyMode({ driver: 'netns', proxyMode: 'ipvs' }, choice, without), NO_IPVS);
  await requireProxyMode({ driver: 'netns', proxyMode: 'iptables' }, choice, without);
  await requireProxyMode({ driver: 'hollow', proxyMode: 'ipvs' }, choice, without);
  assert.deepEqual(said, ['Hollow nodes have no kube-proxy, so its mode has no effect.']);
});

test('the netns driver installs ipvsadm with apt, and fails if it is still missing', {
  skip: hasTool && 'it is installed',
}, async (t) => {
  const folder = onlyPrograms(t, { 'apt-get': 'echo "$*" >>calls' });
  const choice = { mayInstall: true, report: SILENT };
  const asked = requireProxyMode({ driver: 'netns', proxyMode: 'ipvs' }, choice, () => Promise.resolve(true));
  await assert.rejects(asked, /needs ipvsadm.*--proxy-mode nftables/);
  assert.match(await readFile(join(folder, 'calls'), 'utf8'), / install .*--no-remove ipvsadm\n/);
});

test('"kubelab up" rejects --proxy-mode ipvs before it creates anything if the kernel lacks IPVS', {
  skip,
}, async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-proxy-mode-'));
  t.after(() => rm(home, { recursive: true }));
  const words = [join(import.meta.dirname, '../main.ts'), 'up', '--driver', 'netns', '--proxy-mode', 'ipvs'];
  const env = { ...process.env, KUBELAB_HOME: home };
  await assert.rejects(promisify(execFile)(process.execPath, words, { env }), { code: 1, stderr: NO_IPVS });
  assert.deepEqual(await readdir(home), []);
});
