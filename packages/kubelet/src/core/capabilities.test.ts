import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boundingSet, CAPABILITIES, fitCapabilities } from './capabilities.ts';

const MISSING = ['SYS_MODULE', 'SYS_TIME'];
const AVAILABLE = CAPABILITIES.filter((name) => !MISSING.includes(name));

function fit(capabilitiesAdd: string[], capabilitiesDrop: string[] = [], privileged = false) {
  const { lists, ...rest } = fitCapabilities({ capabilitiesAdd, capabilitiesDrop, privileged }, AVAILABLE);
  return { add: lists.capabilitiesAdd, drop: lists.capabilitiesDrop, ...rest };
}

test("a node's capabilities are read from its bounding set", () => {
  assert.deepEqual(boundingSet('CapEff:\t0\nCapBnd:\t000001fffdfeffff\n'), AVAILABLE);
  assert.equal(boundingSet(''), undefined);
});

test('capabilities that the node lacks are removed from capabilities.add in any spelling, but unknown names stay', () => {
  assert.deepEqual(fit(['IPC_LOCK', 'cap_sys_time', 'SYS_MODULE', 'MISSPELLED'], ['ALL']), {
    add: ['IPC_LOCK', 'MISSPELLED'],
    drop: ['ALL'],
    withheld: MISSING,
    isNamed: true,
  });
  assert.deepEqual(fit(['SYS_PTRACE']), { add: ['SYS_PTRACE'], drop: [], withheld: [], isNamed: false });
});

test('a capability that the node lacks is left out of the drop list, unless runtimes grant it by default', () => {
  assert.deepEqual(fit([], ['SYS_TIME', 'NET_RAW']).drop, ['NET_RAW']);
  const request = { capabilitiesAdd: [], capabilitiesDrop: ['NET_RAW'], privileged: false };
  assert.deepEqual(fitCapabilities(request, []).lists.capabilitiesDrop, ['NET_RAW']);
});

test('a container that adds ALL or is privileged gets only the capabilities that the node has', () => {
  assert.deepEqual(fit(['all'], ['CHOWN', 'SYS_MODULE']), {
    add: AVAILABLE.slice(1),
    drop: ['CHOWN'],
    withheld: ['SYS_TIME'],
    isNamed: false,
  });
  assert.deepEqual(fit(['ALL', 'KILL'], ['ALL']).add, ['KILL']);
  assert.deepEqual(fit([], [], true), { add: [], drop: [], withheld: MISSING, isNamed: false });
});

test('a capability that is both added and dropped is not added, because Docker would grant it', () => {
  assert.deepEqual(fit(['CHOWN', 'KILL'], ['CHOWN']).add, ['KILL']);
});
