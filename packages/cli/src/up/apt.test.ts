import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onlyPrograms } from '@kubelab/lab/testing';
import { installPackages, packagesFor } from './apt.ts';

test('docker-cli is installed if the distribution has that package', () => {
  assert.ok(packagesFor('Package: docker-cli').includes('docker-cli'));
  assert.ok(!packagesFor(undefined).includes('docker-cli'));
  assert.ok(packagesFor(undefined).includes('docker.io'));
});

const APT = `echo 'Reading package lists...'
case $* in *install*) echo 'dlstatus:1:50.0000:Retrieving file 1 of 2' >&3; echo 'pmstatus:libc6:amd64:50.0000:Unpacking' >&3;; *) exit;; esac`;

async function output(isTTY: boolean): Promise<string> {
  let text = '';
  await installPackages({ isTTY, write: (more) => (text += more) });
  return text;
}

test('an installation shows its progress on one line', async (t) => {
  onlyPrograms(t, { 'apt-get': APT });
  assert.match(await output(false), /^Installing docker\.io [\w ]+\.{20} done\n$/);
  assert.match(await output(true), /^[^\n]* 30%\r[^\n]* 75%\r[^\n]* 100% done\n$/);
});

test('the output of apt is shown if it fails', async (t) => {
  onlyPrograms(t, { 'apt-get': `${APT}\necho 'E: Could not get lock' >&2; exit 100` });
  assert.match(await output(false), / failed\n.*E: Could not get lock\n.*Continuing without/s);
});
