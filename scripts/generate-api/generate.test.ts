import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { read, ROOT } from '../excerpts.ts';
import { describeChanges } from './changes.ts';
import { deriveTables } from './derive.ts';
import { generatedFiles, readTables, writeTables } from './output.ts';
import { readSources } from './sources.ts';
import { filesOf, type Release, writeFiles } from './testing/release.ts';

const OLD: Release = {
  minor: 40,
  versions: ['v1alpha1', 'v1beta1'],
  fields: { bell: 'Bells', tail: 'Tails' },
  shapes: ['Delta', 'Box'],
  gates: { Tails: ['1.39 Alpha off'], Bells: ['1.39 Alpha off'], Wind: ['1.38 Beta on'] },
};
const NEW: Release = {
  minor: 41,
  versions: ['v1', 'v1beta1'],
  fields: { tail: 'Wind', lamp: 'Lamps' },
  shapes: ['Delta', 'Sled'],
  gates: {
    Tails: ['1.39 Alpha off', '1.41 Beta on', '1.42 GA on locked'],
    Lamps: ['1.41 Beta off', '1.41 Beta on'],
    Wind: ['1.38 Beta on', '1.41 GA on locked'],
    Later: ['1.42 Alpha off'],
  },
};

const scratch = mkdtempSync(path.join(tmpdir(), 'kubelab-generate-'));
after(() => rmSync(scratch, { recursive: true }));

function checkout(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(path.join(scratch, 'kubernetes-'));
  writeFiles(folder, files);
  return folder;
}
const derive = async (location: string) => deriveTables(await readSources(location));
const tablesOf = (release: Release) => derive(checkout(filesOf(release)));

test('resources, schemas, merge types, enums and protobuf fields are derived from a checkout', async () => {
  const { minor, resources, schema, enums, protobuf } = await tablesOf(NEW);
  assert.equal(minor, 41);
  assert.deepEqual(
    resources.map((r) => [r.schema, r.namespaced, r.verbs.join(), r.shortNames, r.categories]),
    ['Kite', 'ToysV1beta1Kite'].map((name) => [name, true, 'create,list,watch', ['kt'], ['all']]),
  );
  assert.deepEqual(schema['KiteSpec'], {
    id: 'io.k8s.api.toys.v1.KiteSpec',
    fields: {
      ribbons: { type: 'array', items: 'string', listType: 'set' },
      shape: 'string',
      tail: '*string',
      lamp: '*string',
    },
    defaults: { shape: 'Delta' },
    gates: { tail: ['Wind'], lamp: ['Lamps'] },
  });
  assert.deepEqual(enums['io.k8s.api.toys.v1.KiteSpec'], { shape: ['Delta', 'Sled'] });
  assert.deepEqual(protobuf['KiteSpec'], {
    1: ['', 'v1.Frame'],
    2: ['ribbons', 'string', 'repeated'],
    3: ['tail', 'string'],
    4: ['lamp', 'string'],
  });
});

test("a feature gate has its state in the release itself, and client-go's gates are included", async () => {
  assert.deepEqual(Object.entries((await tablesOf(NEW)).gates), [
    ['Lamps', ['BETA', false, false]],
    ['PatientClient', ['', true, true]],
    ['Tails', ['BETA', true, false]],
    ['Wind', ['', true, true]],
  ]);
});

test('a kind is deprecated only from the release that upstream names', async () => {
  assert.deepEqual((await tablesOf(OLD)).deprecations, {});
  assert.deepEqual((await tablesOf(NEW)).deprecations, {
    'toys.k8s.io/v1beta1 Kite': { since: 'v1.41', removedIn: 'v1.44', replacement: 'toys.k8s.io/v1 Kite' },
  });
});

test('the changes between two releases are listed once for all API versions', async () => {
  const [old, next] = [await tablesOf(OLD), await tablesOf(NEW)];
  assert.equal(describeChanges(next, next), '');
  assert.deepEqual(describeChanges(old, next).trim().split('\n\n'), [
    'New kinds (1):\n  toys.k8s.io/v1 Kite (1.40 has v1alpha1, v1beta1)',
    'Removed kinds (1):\n  toys.k8s.io/v1alpha1 Kite (1.41 has v1, v1beta1)',
    'Newly deprecated kinds (1):\n  toys.k8s.io/v1beta1 Kite, to be removed in v1.44; use toys.k8s.io/v1 Kite',
    'New fields (1):\n  toys.KiteSpec.lamp (Lamps: off)',
    'Removed fields (1):\n  toys.KiteSpec.bell (Bells: off)',
    'Changed fields (1):\n  toys.KiteSpec.tail: Tails → Wind',
    'New enum values (1):\n  toys.KiteSpec.shape: "Sled"',
    'Removed enum values (1):\n  toys.KiteSpec.shape: "Box"',
    'Feature gates whose default changed (1):\n  Tails: alpha, off → beta, on',
    'New feature gates (1):\n  Lamps: beta, off',
    'Removed feature gates (1):\n  Bells: alpha, off',
    'Feature gates whose stage or lock changed (1):\n  Wind: beta, on → stable, locked on',
  ]);
});

test('a new subresource and a new type are listed', async () => {
  const old = await tablesOf(NEW);
  const status = { name: 'status', group: 'toys.k8s.io', version: 'v1', kind: 'Kite', verbs: ['get'] };
  const next = {
    ...old,
    resources: old.resources.map((r) => (r.version === 'v1' ? { ...r, subresources: [status] } : r)),
    schema: {
      ...old.schema,
      Reel: { id: 'io.k8s.api.toys.v1.Reel', fields: { meters: 'int32', color: 'string' } },
    },
  };
  assert.equal(
    describeChanges(old, next),
    'New subresources (1):\n  toys.k8s.io/v1 Kite: status\n\nNew types, with their fields (1):\n  toys.Reel: meters color\n',
  );
});

test('an archive gives the same tables as a checkout, with or without a top-level folder', async () => {
  const folder = checkout(filesOf(NEW));
  const archive = path.join(scratch, 'source.tar.gz');
  for (const content of [
    [scratch, path.basename(folder)],
    [folder, '.'],
    [folder, 'api', 'staging', 'test'],
  ]) {
    execFileSync('tar', ['-czf', archive, '-C', ...content]);
    assert.deepEqual(await derive(archive), await derive(folder));
  }
  truncateSync(archive, readFileSync(archive).length - 100);
  await assert.rejects(
    derive(archive),
    /source\.tar\.gz is neither a folder nor a complete \.tar\.gz archive/,
  );
});

test('a missing or inconsistent input is an error', async () => {
  const files = filesOf(NEW);
  const without = (part: string) =>
    Object.fromEntries(Object.entries(files).filter(([name]) => !name.includes(part)));
  const replacing = (before: string, after: string) =>
    Object.fromEntries(Object.entries(files).map(([name, text]) => [name, text.replaceAll(before, after)]));
  const cases = [
    [
      without('versioned_feature_list'),
      /has no test\/compatibility_lifecycle\/reference\/versioned_feature_list\.yaml/,
    ],
    [without('__v1.json'), /toys\.k8s\.io\/v1 Kite is in no discovery document/],
    [without('v1/types.go'), /the Go types have no field io\.k8s\.api\.toys\.v1\.Kite\.spec/],
    [without('v1/generated.proto'), /no generated\.proto has the message k8s\.io\.api\.toys\.v1\.Kite/],
    [replacing('string lamp', 'string torch'), /the protobuf field .*KiteSpec\.torch matches no field/],
    [replacing('preRelease: GA', 'preRelease: Gamma'), /unknown stage "Gamma"/],
    [
      replacing('MustParse("1.38")', 'MajorMinor(1, 38)'),
      /cannot read the feature gates in .*known_features\.go/,
    ],
    [replacing('DefaultKube', 'Other'), /cannot read the version in .*base\.go/],
  ] as const;
  for (const [input, message] of cases) await assert.rejects(derive(checkout(input)), message);
});

test('the written files contain the version and all tables', async () => {
  const [root, tables] = [checkout({}), await tablesOf(NEW)];
  await writeTables(root, tables);
  assert.deepEqual(await readTables(root), tables);
});

test('the committed TypeScript files match the committed tables', async () => {
  for (const [name, text] of generatedFiles(await readTables(ROOT)))
    assert.ok(read(name) === text, `${name} is stale: run "npm run generate"`);
});

test('the command prints its usage, and with --dry-run lists the changes without writing', () => {
  const run = (...args: string[]) =>
    spawnSync(process.execPath, [path.join(import.meta.dirname, 'main.ts'), ...args], { encoding: 'utf8' });
  const usage = run();
  assert.equal(usage.status, 2);
  assert.match(usage.stderr, /^Usage: npm run generate -- .*api\/openapi-spec\/swagger\.json/s);

  const before = read('packages/api/src/generated/resources.json');
  const { status, stdout } = run('--dry-run', checkout(filesOf(NEW)));
  assert.equal(status, 0);
  assert.match(
    stdout,
    new RegExp(`^Kubernetes 1.${KUBERNETES_MINOR} → 1.41: 2 resources.*Removed kinds.*\n  v1 Pod\n`, 's'),
  );
  assert.equal(read('packages/api/src/generated/resources.json'), before);
});
