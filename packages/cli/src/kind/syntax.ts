/** Shell completion for `kubelab kind`, from the table of kind's commands. */
import type { CommandFlags, Syntax } from '../command.ts';
import { FILES } from '../suggestions.ts';
import { clusterNames } from './clusters.ts';
import { ALL_FLAGS, GLOBAL_FLAGS, KIND_COMMANDS, type KindCommand, ROOT_FLAGS } from './core/commands.ts';

const PATHS = Object.entries<KindCommand>(KIND_COMMANDS).map(([path, command]) => ({
  path: path.split(' '),
  ...command,
}));

function withGlobalFlags(own: KindCommand['flags']): CommandFlags {
  const { name } = own;
  return { ...GLOBAL_FLAGS, ...own, ...(name && { name: { ...name, suggest: [clusterNames] } }) };
}

function after(words: readonly string[]): Syntax {
  const found = PATHS.find(({ path }) => path.every((word, at) => word === words[at]));
  if (found === undefined) {
    const next = PATHS.filter(({ path }) => words.every((word, at) => word === path[at]));
    const suggest = next.flatMap(({ path }) => path[words.length] ?? []);
    return { flags: withGlobalFlags(words.length === 0 ? ROOT_FLAGS : {}), wordsMax: 2, suggest };
  }
  return {
    flags: withGlobalFlags(found.flags),
    wordsMax: found.words ? Infinity : 0,
    suggest: [found.words?.includes('NAME') ? clusterNames : FILES],
  };
}

export const KIND_SYNTAX: Syntax = { ...after([]), flags: ALL_FLAGS, after };
