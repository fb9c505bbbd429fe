import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitedCapabilities, withPrivileges } from './privileged.ts';

test('if the node lacks some capabilities, privileged containers get all the available ones', () => {
  const status = (mask: string) => `Name:\tkubelet\nCapBnd:\t${mask}\n`;
  assert.equal(limitedCapabilities(status('000001ffffffffff'), 40), undefined);
  const own = limitedCapabilities(status('000001fffeffffff'), 40);
  assert.equal(own?.length, 37);
  assert.ok(!own?.includes('SYS_RESOURCE') && own?.includes('AUDIT_READ'));
  assert.deepEqual(limitedCapabilities(status('0000000000200001'), 40), ['CHOWN', 'SYS_ADMIN']);
});

test("replacing Privileged with explicit capabilities preserves the container's other HostConfig options", () => {
  const options = { Image: 'a', HostConfig: { Privileged: true, NetworkMode: 'host', SecurityOpt: ['x=y'] } };
  assert.equal(withPrivileges(options, undefined), options);
  assert.deepEqual(withPrivileges(options, { Privileged: false, CapAdd: ['SYS_ADMIN'] }).HostConfig, {
    Privileged: false,
    NetworkMode: 'host',
    CapAdd: ['SYS_ADMIN'],
    SecurityOpt: ['x=y', 'apparmor=unconfined'],
  });
});
