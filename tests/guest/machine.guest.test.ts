import assert from 'node:assert/strict';
import { after, before, suite } from 'node:test';
import { arm64Part } from './arm64-part.ts';
import { commandsPart } from './commands-part.ts';
import { composePart } from './compose-part.ts';
import { driverPart } from './driver-part.ts';
import { enginesPart } from './engines-part.ts';
import { Guest } from './guest.ts';
import { ipvsPart } from './ipvs-part.ts';
import { lessonPart } from './lesson-part.ts';
import { otherEnginePart } from './other-engine-part.ts';
import { steps } from './steps.ts';
import { USER } from './system-disk.ts';
import { systemdPart } from './systemd-part.ts';

/**
 * The test suites share one guest, because booting takes minutes. The last two suites remove the user from
 * the `docker` group.
 */
const PARTS: Readonly<Record<string, (guest: Guest) => void>> = {
  docker: (guest) => driverPart(guest, 'docker', USER.name),
  commands: commandsPart,
  lesson: lessonPart,
  systemd: systemdPart,
  compose: composePart,
  netns: (guest) => driverPart(guest, 'netns', 'root'),
  ipvs: ipvsPart,
  engines: enginesPart,
  podman: (guest) => otherEnginePart(guest, 'podman'),
  'rootless-podman': (guest) => otherEnginePart(guest, 'rootless-podman'),
  'rootless-docker': (guest) => otherEnginePart(guest, 'rootless-docker'),
};

/**
 * The arm64 tests need their own virtual machine. They only run if `KUBELAB_GUEST_PARTS` includes this name.
 */
const ARM64 = 'arm64';

const named = process.env.KUBELAB_GUEST_PARTS?.split(' ').filter(Boolean) ?? [];
for (const name of named)
  assert.ok(
    name in PARTS || name === ARM64,
    `no part "${name}"; there are ${[...Object.keys(PARTS), ARM64].join(', ')}`,
  );
const chosen = Object.entries(PARTS).filter(([name]) => named.length === 0 || named.includes(name));

const NEED_IMAGE = new Set([
  'docker',
  'commands',
  'lesson',
  'compose',
  'podman',
  'rootless-podman',
  'rootless-docker',
]);
const guest = new Guest({
  hasImage: chosen.some(([name]) => NEED_IMAGE.has(name)),
  hasSystemdImage: chosen.some(([name]) => name === 'systemd'),
});
after(() => guest.remove());

for (const [name, part] of chosen) {
  suite(`in the guest: ${name}`, () => {
    before(async () => {
      steps.hasFailed = false;
      await guest.ensure();
      await guest.ok('root', 'if grep -q ^ENABLED=yes /etc/ufw/ufw.conf; then ufw disable; fi');
    });
    // Remove the guest if a test failed, because its leftovers would make the next group of tests fail too.
    after(() => (steps.hasFailed ? guest.remove() : undefined));
    part(guest);
  });
}

if (named.includes(ARM64)) {
  suite('in an arm64 guest VM', () => {
    const arm64 = new Guest({ architecture: 'arm64' });
    before(async () => {
      steps.hasFailed = false;
      await arm64.ensure();
    });
    after(() => arm64.remove());
    arm64Part(arm64);
  });
}
