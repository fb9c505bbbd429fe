import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { KIND } from '../kind/core/commands.ts';
import { readCall } from '../minikube/core/command-line.ts';
import { MINIKUBE } from '../minikube/core/commands.ts';
import { startSettings } from '../minikube/core/start-settings.ts';
import { decisionsOf, findCommand, flagsOf, readToolCall, type Tool } from '../stand-in/core/command-line.ts';

/** Returns each real command's own flags. The key '' has the global ones. */
function realCommands({ name }: Tool) {
  const text = readFileSync(join(import.meta.dirname, `../../testdata/${name}-commands.txt`), 'utf8');
  return new Map(
    Array.from(text.matchAll(/^[a-z]+ ?(.*)\n((?: {2}.*\n)*)/gm), ([, path = '', lines = '']) => [
      path,
      Array.from(lines.matchAll(/^ {2}(?:-(\w) )?--([^=]+)=(.*)$/gm), ([, short, flag = '', value = '']) => ({
        short,
        flag,
        value,
      })),
    ]),
  );
}

const EXTENSIONS = ['--install', 'docker-env --serve'];

for (const tool of [MINIKUBE, KIND])
  suite(`the real ${tool.name}`, () => {
    const real = realCommands(tool);
    const globals = (real.get('') ?? []).filter(({ flag }) => flag !== 'version');
    const resolved = (path: string) => findCommand(tool, path.split(' ').filter(Boolean));
    const offered = [...real].filter(([path]) => !Object.hasOwn(tool.rejected, resolved(path).path));

    test('every command is supported, or is rejected with advice', () => {
      assert.ok(real.size > 20);
      for (const path of real.keys()) {
        const found = resolved(path);
        if (!Object.hasOwn(tool.rejected, found.path)) assert.deepEqual(found.rest, [], path);
        else
          assert.throws(() => readToolCall(tool, path.split(' ')), { hint: tool.rejected[found.path] }, path);
      }
    });

    test('every flag has a decision and its shorthand, and its default is accepted', () => {
      for (const [path, flags] of offered)
        for (const { short, flag, value } of [...globals, ...flags]) {
          const spec = flagsOf(tool, resolved(path).path)[flag];
          const where = `${path} --${flag}`;
          assert.ok(spec, where);
          assert.equal(spec.short, short, where);
          // The value of this flag is optional, and the flag is off without it.
          if (flag === 'watch') continue;

          assert.equal(spec.type === 'boolean', /^(true|false)$/.test(value), where);
          readToolCall(tool, [...path.split(' ').filter(Boolean), `--${flag}=${value}`]);
        }
    });

    test('the tables have nothing that the real tool lacks, and decide no flag twice', () => {
      const paths = [tool.commands, tool.aliases, tool.rejected, tool.decisions].flatMap(Object.keys);
      assert.deepEqual(
        paths.filter((path) => !real.has(path)),
        [],
      );

      for (const path of ['', ...Object.keys(tool.commands)]) {
        const names = [...globals, ...(real.get(path) ?? [])].map(({ flag }) => flag);
        const own = [
          ...Object.keys({ ...tool.globalFlags, ...(tool.commands[path]?.flags ?? tool.rootFlags) }),
          ...decisionsOf(tool, path).flatMap(({ flags }) => flags.map(({ name }) => name)),
        ].filter((flag) => !EXTENSIONS.includes(`${path} --${flag}`.trim()));
        assert.deepEqual(own.toSorted(), [...new Set(names)].toSorted(), path);
      }
    });
  });

test('"minikube start" with all its defaults spelled out is valid', () => {
  const flags = realCommands(MINIKUBE).get('start') ?? [];
  const { settings } = startSettings(
    readCall(['start', ...flags.map(({ flag, value }) => `--${flag}=${value}`)]).flags,
  );
  assert.partialDeepStrictEqual(settings, { nodes: 1, 'node-cpu': '2', wait: 360_000 });
});

test('the minikube commands that the tables recommend exist', () => {
  const texts = [
    ...Object.values(MINIKUBE.rejected),
    ...Object.values(MINIKUBE.decisions)
      .flat()
      .map(({ why }) => why),
  ];
  const lines = texts.flatMap((text) => text.match(/(?<="minikube )[a-z][^"]*/g) ?? []);
  assert.ok(lines.length > 15);
  for (const line of lines)
    assert.ok(Object.hasOwn(MINIKUBE.commands, readToolCall(MINIKUBE, line.split(' ')).path), line);
});
