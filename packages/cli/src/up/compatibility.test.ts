import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError, parseFlags } from '@kubelab/component-base';
import { DRIVER_NAMES, type LabConfig, SETTINGS, workTogether } from '@kubelab/lab/plan';
import { chooseParts } from './choose-parts.ts';
import { withLike } from './core/like.ts';
import { UP_FLAGS } from './flags.ts';
import { requestOf } from './request.ts';

const EXTRAS = {
  systemd: [{ init: 'kubelab' }, { init: 'systemd' }],
  pods: [{ controlPlane: 'processes' }, { controlPlane: 'pods' }],
  light: [{ light: false }, { light: true }],
  'own-cni': [{ cni: 'kubelab' }, { cni: 'none' }],
  upstream: [{ upstream: false }, { upstream: true }],
} as const;

test('these kinds of lab are accepted, and a release must not remove any', () => {
  const accepted: Record<string, string[]> = {};
  for (const driver of DRIVER_NAMES)
    for (const runtime of SETTINGS.runtime.values)
      for (let bits = 0; bits < 2 ** 5; bits++) {
        const picks = Object.values(EXTRAS).map((values, at) => values[(bits >> at) & 1]);
        const names = Object.keys(EXTRAS).filter((_, at) => (bits >> at) & 1);
        if (workTogether(Object.assign({ driver, runtime }, ...picks)))
          (accepted[`${driver} ${runtime}`] ??= []).push(names.join('+') || 'plain');
      }

  const netns = 'plain pods light own-cni pods+own-cni light+own-cni upstream own-cni+upstream';
  assert.deepEqual(
    Object.fromEntries(Object.entries(accepted).map(([key, kinds]) => [key, kinds.join(' ')])),
    {
      'docker docker': 'plain pods light',
      'docker containerd':
        'plain systemd pods systemd+pods light systemd+light ' +
        'own-cni systemd+own-cni pods+own-cni systemd+pods+own-cni light+own-cni systemd+light+own-cni',
      'netns docker': 'plain pods light upstream',
      'netns containerd': netns,
      'netns crio': netns,
      // Hollow nodes have no runtime, so these two are the same labs.
      'hollow docker': 'plain light upstream',
      'hollow containerd': 'plain light upstream',
    },
  );
});

/** Returns the error's message and hint, or undefined if the command line is accepted. */
async function errorOf(line: string, file: LabConfig = { notices: [] }): Promise<string | undefined> {
  const flags = parseFlags(UP_FLAGS, { argv: line.split(' ') });
  try {
    const config = flags.like === undefined ? file : withLike(file, { like: flags.like }, undefined);
    const wanted = requestOf('lab', flags, config, undefined);
    await chooseParts(
      flags,
      config,
      { ...wanted, driver: wanted.driver ?? 'docker' },
      undefined,
      assert.fail,
    );
    return undefined;
  } catch (error) {
    assert.ok(error instanceof UsageError);
    return `${error.message}\n${error.hint}`;
  }
}

test('an error names the flag that was typed, and its hint can be followed', async () => {
  for (const [line, ending] of [
    ['--init systemd --driver netns', 'has to be a container\nuse "--driver docker"'],
    ['--like kubeadm --driver netns', '("--like kubeadm" sets "--init systemd")\nuse "--driver docker"'],
    ['--like kubeadm --light', 'sets "--control-plane pods")\nremove "--light" or "--like kubeadm"'],
    ['--like kubeadm --upstream all', 'sets "--driver docker")\nremove "--upstream" or "--like kubeadm"'],
    ['--light --cni none', '("--light" sets "--driver hollow")\nuse "--driver docker" or "--driver netns"'],
  ] as const)
    assert.equal((await errorOf(line))?.slice(-ending.length), ending);

  assert.match(
    (await errorOf('--config lab.yaml --runtime docker', { cni: 'none', notices: [] })) ?? '',
    /\("--config lab.yaml" sets "--cni none"\)\nuse "--runtime containerd"$/,
  );
});

test('the size of a light lab is limited whether the docker driver is given or implied', async () => {
  assert.match((await errorOf('--light --driver docker --etcd 3')) ?? '', /only one etcd member/);
  assert.match((await errorOf('--light --init systemd --etcd 3')) ?? '', /only one etcd member/);
});
