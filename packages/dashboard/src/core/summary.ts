import { isNodeReady } from '@kubelab/api/conditions';
import { isTerminating } from '@kubelab/api/pods';
import type { NodeLike, PodLike } from '@kubelab/inspect/objects';
import { podState } from './pod-state.ts';

/** The cluster's state in one or two sentences, shown at the top of the UI. */
export interface Summary {
  readonly headline: string;
  readonly detail: string;
}

const WORDS = [
  'No',
  'One',
  'Two',
  'Three',
  'Four',
  'Five',
  'Six',
  'Seven',
  'Eight',
  'Nine',
  'Ten',
  'Eleven',
  'Twelve',
];

/** Spells out a small number, for use at the start of a sentence. */
function numberWord(count: number): string {
  return WORDS[count] ?? String(count);
}

export function counted(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? '' : 's'}`;
}

export function summarize(nodes: readonly NodeLike[], pods: readonly PodLike[]): Summary {
  const silent = nodes.filter((node) => !isNodeReady(node)).map(({ metadata }) => metadata.name);
  const tones = pods.filter((pod) => !isTerminating(pod)).map((pod) => podState(pod).tone);
  const count = (...wanted: string[]) => tones.filter((tone) => wanted.includes(tone)).length;
  const [ready, moving, failing] = [count('ready'), count('starting', 'waiting'), count('failing')];
  const parts = [
    ready > 0 || moving + failing === 0
      ? `${counted(ready, 'pod')} ${ready === 1 ? 'is' : 'are'} running`
      : '',
    moving > 0
      ? `${ready > 0 ? moving : counted(moving, 'pod')} ${moving === 1 ? 'is' : 'are'} starting`
      : '',
    failing > 0
      ? `${ready + moving > 0 ? failing : counted(failing, 'pod')} ${failing === 1 ? 'is' : 'are'} failing`
      : '',
  ].filter((part) => part !== '');
  return { headline: nodesSentence(nodes.length, silent), detail: `${parts.join(', ')}.` };
}

function nodesSentence(total: number, silent: readonly string[]): string {
  if (total === 0) return 'No node has joined yet.';
  if (silent.length === 0)
    return total === 1 ? 'The node is ready.' : `${numberWord(total)} nodes, all ready.`;
  if (silent.length === total) return total === 1 ? `${silent[0]} is not ready.` : 'No node is ready.';
  const names = silent.length <= 2 ? silent.join(' and ') : `${numberWord(silent.length)} nodes`;
  return `${names} ${silent.length === 1 ? 'is' : 'are'} not ready.`;
}
