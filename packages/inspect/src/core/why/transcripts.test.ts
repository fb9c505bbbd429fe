/**
 * Compares whole answers with the transcripts in `testdata/`. Run it with `UPDATE=1` to record them, and
 * review the diff.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { ADVICE_SCENES } from '../../testing/advice-scenes.ts';
import { cluster, NOW } from '../../testing/fake-cluster.ts';
import { FAULT_SCENES } from '../../testing/fault-scenes.ts';
import { answer, type Scene } from '../../testing/scene.ts';
import { renderScan, scan } from './index.ts';

/** The scan repeats much of the answer, so `isBrief` reduces it to its findings' objects and causes. */
async function transcriptOf(title: string, scene: Scene, isBrief: boolean): Promise<string> {
  const { outcome, advice, text } = await answer(scene);
  const { read, readText } = cluster(scene.objects, { forbidden: scene.forbidden });
  const found = await scan(read, 'n', NOW, readText);
  const findings = (['problems', 'warnings', 'pending', 'notes'] as const).flatMap((level) =>
    found[level].map(
      ({ subject, explanation }) => `${level}: ${subject.kind} ${subject.name}, ${explanation.cause}\n`,
    ),
  );
  return [
    `# ${title}\n`,
    `$ why ${scene.question} → ${[outcome, advice?.cause].filter(Boolean).join(', ')}\n${text}`,
    `$ why → ${found.outcome}\n${findings.join('')}${isBrief ? '' : renderScan(found)}`,
  ].join('');
}

const FILES = {
  faults: () => Object.entries(FAULT_SCENES).map(([title, scene]) => transcriptOf(title, scene, false)),
  advice: () =>
    Object.entries(ADVICE_SCENES).flatMap(([change, [right, wrong]]) => [
      transcriptOf(`${change} is right`, right, true),
      transcriptOf(`${change} would be wrong`, wrong, true),
    ]),
};

for (const [name, transcripts] of Object.entries(FILES))
  test(`the answers are those in testdata/${name}.txt`, async () => {
    const file = new URL(`testdata/${name}.txt`, import.meta.url);
    const actual = (await Promise.all(transcripts())).join('\n');
    if (process.env['UPDATE'] === '1') writeFileSync(file, actual);
    assert.equal(actual, readFileSync(file, 'utf8'));
  });
