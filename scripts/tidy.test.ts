import assert from 'node:assert/strict';
import { readdirSync, readFileSync, existsSync, globSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { suite, test } from 'node:test';
import { definitionNames, definitionOf } from '@kubelab/api/server';
import { KNOWN_FEATURES } from '@kubelab/component-base/feature-gates';
import { COMMENT_WIDTH_MAX, wideComments } from './tidy/comment-width.ts';
import { bareDiscards, bareRecursiveDeletes } from './tidy/discards.ts';
import { FOLDER_LAYERS } from './tidy/folder-layers.ts';
import { ambiguousInvariants, idsIn } from './tidy/invariants.ts';
import { modeTests } from './tidy/modes.ts';
import { missingHeaders } from './tidy/reading-orders.ts';
import { importsOf, readSourceFiles, shellScripts, sourceFile } from './tidy/source-files.ts';
import {
  circles,
  importsOfOptionalParts,
  mainsThatDoMore,
  spreadsOfLiterals,
  unexplainedModuleState,
  upwardImports,
} from './tidy/structure.ts';

/**
 * Project rules that no linter checks: layers, package structure, pure cores, and documented and tested
 * invariants.
 */
const ROOT = resolve(import.meta.dirname, '..');
const PACKAGES = join(ROOT, 'packages');

/**
 * The layer of each package. A package may only import from lower layers, except that packages in layer 0 may
 * also import `component-base`.
 */
const LAYERS: Readonly<Record<string, number>> = {
  'component-base': 0,
  api: 1,
  'raft-consensus': 1,
  rpc: 2,
  streams: 2,
  pki: 2,
  cel: 2,
  'etcd-lite': 4,
  client: 3,
  inspect: 3,
  'ui-common': 3,
  apiserver: 4,
  scheduler: 4,
  'controller-manager': 4,
  kubelet: 4,
  'kube-proxy': 4,
  dns: 4,
  lb: 4,
  ingress: 4,
  dashboard: 4,
  crashtest: 4,
  envtest: 5,
  lab: 5,
  learn: 6,
  node: 6,
  images: 6,
  supervisor: 7,
  cli: 8,
};

const PACKAGE_NAMES = readdirSync(PACKAGES).filter((name) => name !== 'README.md');

const LINE_LENGTH_MAX = 140;
const MODE_TESTS_MAX = 25;

/** The folders that have a README of their own. */
const DOCUMENTED = [...PACKAGE_NAMES.map((pkg) => `packages/${pkg}`), 'tests/sim'];

/** The packages that people read to learn how Kubernetes works. */
const CORE = [
  'raft-consensus',
  'etcd-lite',
  'apiserver',
  'scheduler',
  'controller-manager',
  'kubelet',
  'kube-proxy',
];

const read = (path: string) => sourceFile(path, readFileSync(join(ROOT, path), 'utf8'));
const everything = readSourceFiles(ROOT);
const files = everything.filter(({ path }) => /^packages\/[^/]+\/src\//.test(path));
const sources = files.filter(({ isTest }) => !isTest);
const scriptsOfPackages = globSync('packages/*/src/**/*.sh', { cwd: ROOT }).map(read);

/** The files that the packages export. */
const entryFiles = PACKAGE_NAMES.flatMap((pkg) => {
  const { exports } = JSON.parse(readFileSync(join(PACKAGES, pkg, 'package.json'), 'utf8')) as {
    exports: Record<string, string>;
  };
  return Object.values(exports).map((path) => join('packages', pkg, path));
});

function packageOf(specifier: string): string | undefined {
  if (specifier.startsWith('raft-consensus')) return 'raft-consensus';
  return /^@kubelab\/([^/]+)/.exec(specifier)?.[1];
}

suite('tidy', () => {
  test('every package has a layer and a README', () => {
    for (const pkg of PACKAGE_NAMES) {
      assert.ok(
        readFileSync(join(PACKAGES, 'README.md'), 'utf8').includes(`[${pkg}](`),
        `packages/README.md must list ${pkg}`,
      );
      assert.ok(LAYERS[pkg] !== undefined, `${pkg} has no layer`);
      assert.ok(existsSync(join(PACKAGES, pkg, 'README.md')), `${pkg} has no README.md`);
    }
  });

  test('packages import only from lower layers', () => {
    const wrong = sources.flatMap((file) =>
      importsOf(file).flatMap((specifier) => {
        const target = packageOf(specifier);
        if (target === undefined || target === file.pkg) return [];
        return (LAYERS[target] ?? 99) < (LAYERS[file.pkg] ?? 0) ? [] : [`${file.path} imports ${specifier}`];
      }),
    );
    assert.deepEqual(wrong, []);
  });

  for (const [pkg, layers] of Object.entries(FOLDER_LAYERS)) {
    test(`the folders of ${pkg} import only from lower layers`, () => {
      assert.deepEqual(upwardImports(everything, `packages/${pkg}/src/`, layers), []);
    });
  }

  test('the dashboard is not used as a library', () => {
    // Two imports are allowed: the supervisor needs one to run the dashboard, and recordings need the other
    // to embed the dashboard's built UI.
    const allowed = new Set(['@kubelab/dashboard/member', '@kubelab/dashboard/recording-template']);
    const wrong = everything.flatMap((file) =>
      importsOf(file)
        .filter((specifier) => packageOf(specifier) === 'dashboard' && !allowed.has(specifier))
        .map((specifier) => `${file.path} imports ${specifier}`),
    );
    assert.deepEqual(wrong, []);
  });

  test('package.json exports no files by wildcard', () => {
    assert.deepEqual(
      entryFiles.filter((path) => path.includes('*')),
      [],
    );
  });

  test('there are no import cycles, including type-only imports', () => {
    assert.deepEqual(circles(everything), []);
  });

  test('a feature in an optional/ folder is imported only by optional/parts.ts, other optional features and tests', () => {
    assert.deepEqual(importsOfOptionalParts(everything), []);
  });

  test("a component's main file only calls runComponent(member, argv), unless a comment explains the exception", () => {
    assert.deepEqual(mainsThatDoMore(everything), []);
  });

  test('every module-level let has a comment that explains why its state is global', () => {
    assert.deepEqual(unexplainedModuleState(everything), []);
  });

  test(`at most ${MODE_TESTS_MAX} lines of code branch on a lab's driver or mode`, () => {
    const lines = modeTests(everything);
    assert.ok(
      lines.length <= MODE_TESTS_MAX,
      `use a capability from describeLab() instead:\n${lines.join('\n')}`,
    );
  });

  test('a discarded error is named or explained (see "Handling errors" in CONTRIBUTING.md)', () => {
    assert.deepEqual(bareDiscards(everything), []);
  });

  test('recursive deletes use removeTree, or rm --one-file-system in a shell', () => {
    assert.deepEqual(bareRecursiveDeletes([...everything, ...scriptsOfPackages]), []);
  });

  test('the spread operator is never applied directly to an array or object literal', () => {
    assert.deepEqual(spreadsOfLiterals(everything), []);
  });

  test('a package imports only the dependencies in its package.json', () => {
    const wrong = files.flatMap((file) => {
      const manifest = JSON.parse(readFileSync(join(PACKAGES, file.pkg, 'package.json'), 'utf8')) as {
        dependencies?: Record<string, string>;
        devDependencies?: Record<string, string>;
      };
      const known = new Set([
        ...Object.keys(manifest.dependencies ?? {}),
        ...(file.isTest ? Object.keys(manifest.devDependencies ?? {}) : []),
        'fast-check',
      ]);
      return importsOf(file).flatMap((specifier) => {
        if (/^(node:|\.)/.test(specifier)) return [];
        const name = specifier
          .split('/')
          .slice(0, specifier.startsWith('@') ? 2 : 1)
          .join('/');
        const isOwn = name === `@kubelab/${file.pkg}` || name === file.pkg;
        return known.has(name) || isOwn || (file.isTest && packageOf(specifier) !== undefined)
          ? []
          : [`${file.path} imports ${specifier}`];
      });
    });
    assert.deepEqual(wrong, []);
  });

  test('core folders do no I/O and read no clock', () => {
    const banned =
      /from 'node:(fs|net|http|https|http2|tls|dgram|child_process|dns|worker_threads)|Date\.now\(|Math\.random\(|performance\.now\(|setTimeout\(|setInterval\(|process\.(env|argv)/;
    // Skip `kinds/core`: it is named after the Kubernetes core API group, so the rule for `core` folders does
    // not apply.
    const wrong = sources
      .filter(({ path, text }) => /(?<!kinds)\/core\//.test(path) && banned.test(text))
      .map(({ path }) => path);
    assert.deepEqual(wrong, []);
  });

  test("node:http is imported through component-base, which avoids loading Node's WebSocket into each process", () => {
    const wrong = sources
      .filter(({ text }) => /^import (?!type\b)[^;]*? from 'node:http';/m.test(text))
      .map(({ path }) => path);
    assert.deepEqual(wrong, []);
  });

  test('raft-consensus imports nothing but itself', () => {
    const wrong = sources
      .filter(({ pkg }) => pkg === 'raft-consensus')
      .flatMap((file) => importsOf(file).filter((name) => !name.startsWith('.')));
    assert.deepEqual(wrong, []);
  });

  test('real time and randomness are accessed only through component-base', () => {
    const owners = /component-base\/src\/real-|packages\/(cli|lab|supervisor|images)\//;
    const wrong = sources
      .filter(
        ({ path, text }) =>
          !owners.test(path) && /\bDate\.now\(\)|Math\.random\(\)|randomUUID\(\)/.test(text),
      )
      .map(({ path }) => path);
    assert.deepEqual(wrong, []);
  });

  test(`lines have at most ${LINE_LENGTH_MAX} characters`, () => {
    const wrong = sources.flatMap(({ path, text }) => {
      const long = text.split('\n').findIndex((line) => line.length > LINE_LENGTH_MAX);
      return long >= 0 ? [`${path}:${long + 1}`] : [];
    });
    assert.deepEqual(wrong, []);
  });

  test(`comments end at column ${COMMENT_WIDTH_MAX}`, () => {
    const javaScript = globSync('{lessons,scripts}/**/*.{cjs,mjs}', { cwd: ROOT });
    const others = [...javaScript, ...shellScripts(ROOT)].map(read);
    assert.deepEqual(wideComments([...everything, ...others]), []);
  });

  test('property tests use a fixed seed', () => {
    const wrong = files
      .filter(
        ({ text }) => text.includes("from 'fast-check'") && !text.includes('fc.configureGlobal({ seed:'),
      )
      .map(({ path }) => path);
    assert.deepEqual(wrong, []);
  });

  test('comments contain no to-do markers', () => {
    const wrong = files.filter(({ text }) => /\b(TODO|FIXME|XXX)\b/.test(text)).map(({ path }) => path);
    assert.deepEqual(wrong, []);
  });

  test("each file in a core package's reading order begins with what it does and what upstream calls it", () => {
    const wrong = CORE.flatMap((pkg) => missingHeaders(files, pkg, read(`packages/${pkg}/README.md`).text));
    assert.deepEqual(wrong, []);
  });

  test('each invariant has one definition', () => {
    const readmes = DOCUMENTED.map((folder) => read(`${folder}/README.md`));
    assert.deepEqual(ambiguousInvariants([...everything, ...scriptsOfPackages], readmes), []);
  });

  test('every invariant in a README also appears in the code and in a test title', () => {
    const wrong: string[] = [];
    for (const pkg of DOCUMENTED) {
      const readme = join(ROOT, pkg, 'README.md');
      if (!existsSync(readme)) continue;
      const ids = idsIn(readFileSync(readme, 'utf8'));
      const own = everything.filter(({ path }) => path.startsWith(`${pkg}/`));
      for (const id of ids) {
        // Look for the invariant's ID in every file except `.test.ts` files. Test helpers are searched too,
        // because an invariant that spans several members can only be asserted by such a helper.
        const isAsserted = new RegExp(`\\b${id}\\b`);
        if (!own.some(({ path, text }) => !path.endsWith('.test.ts') && isAsserted.test(text)))
          wrong.push(`${pkg}: ${id} is not in the code`);
        // Treat a string as a test title if it contains the invariant's ID followed by some words. This also
        // finds titles in table-driven tests.
        const isTitle = new RegExp(`['"\`][^'"\`\\n]*\\b${id}\\b[^'"\`\\n]* [a-z]+`);
        if (!own.some(({ isTest, text }) => isTest && isTitle.test(text)))
          wrong.push(`${pkg}: ${id} is in no test's title`);
      }
    }
    assert.deepEqual(wrong, []);
  });

  test('the code checks a feature gate if and only if the gate is documented as having an effect', () => {
    // Collect the feature gates that the code uses. A gate can appear in an `enabled()` call or in a
    // `feature` field. In a file that uses the `Feature` type, table keys count too.
    const asked = sources
      .filter(({ path }) => !path.includes('/feature-gates/'))
      .flatMap(({ text }) => [
        ...text.matchAll(/(?:\b(?:enabled|ifEnabled|unlessEnabled)\(\s*|\bfeature: )'(\w+)'/g),
        ...(/\bFeature\b/.test(text) ? text.matchAll(/^ +(\w+): [[{]/gm) : []),
      ])
      .map(([, name]) => name);
    // Dropping a gate's fields counts as an effect too, but has its own table in the manual.
    const ofFields = definitionNames().flatMap((name) =>
      Object.values(definitionOf(name).gates ?? {}).flat(),
    );
    const wrong = Object.entries(KNOWN_FEATURES)
      .filter(([name, { switches }]) =>
        switches === undefined ? asked.includes(name) : ![...asked, ...ofFields].includes(name),
      )
      .map(([name]) => `${name} ${asked.includes(name) ? 'has no text' : 'is never asked for'}`);
    assert.deepEqual(wrong, []);
  });

  test('documents have no broken links', () => {
    const documents = [
      'README.md',
      'CONTRIBUTING.md',
      'SECURITY.md',
      ...DOCUMENTED.map((folder) => `${folder}/README.md`),
      ...markdownIn('docs'),
    ];
    const wrong = documents.flatMap((document) => {
      const path = join(ROOT, document);
      if (!existsSync(path)) return [];
      const links = [...readFileSync(path, 'utf8').matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g)].map(
        ([, link]) => link ?? '',
      );
      return links
        .filter((link) => !/^[a-z]+:/.test(link) && !existsSync(join(dirname(path), link)))
        .map((link) => `${document}: ${link}`);
    });
    assert.deepEqual(wrong, []);
  });
});

function markdownIn(folder: string): string[] {
  const path = join(ROOT, folder);
  if (!existsSync(path)) return [];
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name));
}
