/** Edits the sources of a running lab as the manual describes, and checks `restart`, `start` and `debug`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Pod } from '@kubelab/api';
import { eventually } from '@kubelab/component-base/testing';
import { read } from '../../scripts/excerpts.ts';
import { EditedLab } from './edited-lab.ts';
import { execute, must, ROOT } from './lab.ts';

const PLUGIN = 'packages/scheduler/src/scores/pack-pods.ts';
const WAIT_MS = 120_000;

interface Block {
  readonly language: string;
  readonly text: string;
  /** The last file that the page names before the block. */
  readonly path: string;
}

function blocksOf(page: string, from: string): Block[] {
  const text = read(page).split(from)[1] ?? '';
  return [...text.matchAll(/^```(ts|diff|sh)\n([^]*?)^```$/gm)].map(
    ({ 1: language = '', 2: code = '', index }) => ({
      language,
      text: code,
      path:
        text
          .slice(0, index)
          .match(/(?<=`)packages\/\S+\.ts(?=`)/g)
          ?.at(-1) ?? '',
    }),
  );
}

/** Applies a block of the manual, and returns the output of its commands. */
async function follow(lab: EditedLab, { language, text, path }: Block): Promise<string> {
  if (language === 'ts') lab.write(path, text);
  for (const hunk of language === 'diff' ? text.split('@@\n') : []) {
    const old = hunk.replaceAll(/^\+.*\n|^ /gm, '');
    assert.equal(lab.read(path).split(old).length, 2, `${path} must contain exactly once:\n${old}`);
    lab.write(path, lab.read(path).replace(old, hunk.replaceAll(/^[+ ]/gm, '')));
  }
  if (language !== 'sh') return '';

  const script = text.replaceAll(/\.\/kubelab \S+/g, `$& --name ${lab.name}`);
  const options = { env: { KUBELAB_HOME: lab.home }, timeoutMs: 600_000 };
  return must(text, await execute('sh', ['-ec', `cd "$0"\n${script}`, lab.checkout], options));
}

/**
 * Attaches to the inspector, lets the program start, and returns the file and line of the breakpoint that it
 * hits.
 */
async function breakAt(port: string, path: string, lineNumber: number): Promise<string> {
  const [target] = (await (await fetch(`http://127.0.0.1:${port}/json/list`)).json()) as {
    webSocketDebuggerUrl: string;
  }[];
  const socket = new WebSocket(target?.webSocketDebuggerUrl ?? '');
  const messages: { method?: string; params?: { hitBreakpoints?: string[] } }[] = [];
  socket.addEventListener('message', ({ data }) => messages.push(JSON.parse(String(data)) as object));
  await once(socket, 'open');

  const calls = {
    'Debugger.enable': {},
    'Debugger.setBreakpointByUrl': { urlRegex: `${path}$`, lineNumber },
    'Runtime.runIfWaitingForDebugger': {},
  };
  for (const [id, [method, params]] of Object.entries(calls).entries())
    socket.send(JSON.stringify({ id, method, params }));
  const paused = () =>
    messages.find(({ method }) => method === 'Debugger.paused')?.params?.hitBreakpoints?.[0];
  return eventually('the breakpoint is hit', paused, WAIT_MS);
}

/** Declares the steps in the current suite. `flags` are those of `kubelab up`, for a lab with three nodes. */
export function editSteps(flags: readonly string[]): void {
  const lab = new EditedLab('edit');
  const blocks = blocksOf('docs/how-kubernetes-works.md', '## Now change it');
  const [plugin, controller] = [blocks.slice(0, 3), blocks.slice(3)];
  const pods = async () =>
    (JSON.parse(await lab.kubectlOk(['get', 'pods', '-o', 'json'])) as { items: Pod[] }).items.filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined,
    );

  before(async () => {
    await lab.copyCheckout();
    await lab.ok(['up', '--etcd', '1', ...flags]);
  });
  after(() => lab.remove());

  test("the manual's score plugin packs the pods onto one node, and appears in why", async () => {
    assert.deepEqual(blocksOf('CONTRIBUTING.md', 'As an exercise').slice(0, 3), plugin);
    let output = '';
    for (const block of plugin) output = await follow(lab, block);

    assert.match(output, /PackPods/);
    const nodes = (await pods()).map(({ spec }) => spec.nodeName);
    assert.deepEqual([nodes.length, new Set(nodes).size], [6, 1]);
  });

  test("the manual's controller gets its permissions from one restart, and its code has the right types", async () => {
    for (const block of controller) await follow(lab, block);

    assert.equal(await lab.kubectlOk(['get', 'deployment/packed', '-o', 'jsonpath={.spec.replicas}']), '2');
    const files = blocks.flatMap(({ language, path }) => (language === 'ts' ? path : []));
    lab.write('tsconfig.page.json', JSON.stringify({ extends: './tsconfig.json', include: files }));
    const words = ['--noEmit', '-p', join(lab.checkout, 'tsconfig.page.json')];
    must('tsc', await execute(join(ROOT, 'node_modules/.bin/tsc'), words));
  });

  test('restart and start fail with the file and line of a typo, and status shows the crash loop', async () => {
    const text = lab.read(PLUGIN);
    const place = new RegExp(`Unexpected token.*\\(${PLUGIN}:${text.split('\n').length}\\)`);
    lab.write(PLUGIN, `${text}const x = {;\n`);

    const { code, stderr } = await lab.kubelab(['restart', 'scheduler']);
    assert.equal(code, 1);
    assert.match(stderr, place);
    const shown = () =>
      lab.ok(['status']).then((status) => /scheduler-1 +crash-looping .*/.exec(status)?.[0]);
    assert.match(await eventually('status shows the crash loop', shown, WAIT_MS), place);
    // With Docker, `start` would build a new image.
    if (!flags.includes('docker')) {
      await lab.ok(['stop', 'scheduler-1']);
      const started = await lab.kubelab(['start', 'scheduler-1']);
      assert.equal(started.code, 1);
      assert.match(started.stderr, place);
    }

    lab.write(PLUGIN, text);
    await lab.ok(['restart', 'scheduler']);
    assert.doesNotMatch(await lab.ok(['status']), /crash-looping/);
  });

  test('restarting a node runs the edited kubelet, and its pods keep running', async () => {
    const path = 'packages/kubelet/src/node/node-lease.ts';
    // A hollow node's containers exist only in its kubelet, so they restart with it.
    const state = async () =>
      (await pods()).map(({ metadata, status }) => [
        metadata.uid,
        !flags.includes('hollow') && status?.containerStatuses?.[0]?.restartCount,
      ]);
    const [earlier, node = ''] = [await state(), (await pods())[0]?.spec.nodeName];
    lab.write(`${path}.new`, `${lab.read(path)}throw new Error('edited kubelet');\n`);
    const text = lab.read(path);
    // Editors and git replace a file instead of writing to it.
    await execute(
      'mv',
      [`${path}.new`, path].map((each) => join(lab.checkout, each)),
    );
    assert.match(
      (await lab.kubelab(['restart', node])).stderr,
      /edited kubelet \(packages\/kubelet\/src\/node\/node-lease\.ts:\d+\)/,
    );

    lab.write(path, text);
    await lab.ok(['restart', node]);
    assert.deepEqual(await state(), earlier);
  });

  test('debug --wait stops at a breakpoint in startup code, and closes the port afterwards', async () => {
    const words = ['debug', 'scheduler', '--wait', '--port', '0', '--name', lab.name];
    const child = spawn(join(lab.checkout, 'kubelab'), words, {
      env: { ...process.env, KUBELAB_HOME: lab.home },
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    const ended = once(child, 'close');

    try {
      const listening = () =>
        /waiting for a debugger on 127\.0\.0\.1:(\d+)/.exec(output)?.[1] ?? assert.fail(output);
      const port = await eventually('the port is open', listening, WAIT_MS);
      const line = lab
        .read(PLUGIN)
        .split('\n')
        .findIndex((each) => each.startsWith('export const'));
      assert.match(await breakAt(port, PLUGIN, line), /pack-pods\.ts/);

      child.kill('SIGINT');
      assert.deepEqual(await ended, [0, null], output);
      await assert.rejects(fetch(`http://127.0.0.1:${port}/json/list`));
      assert.match(await lab.ok(['status']), /scheduler-\d +running +leader/);
    } finally {
      child.kill('SIGINT');
      await ended;
    }
  });
}
