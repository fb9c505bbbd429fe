/** The shell completions that a command can declare for an argument or a flag's value. */
import { LabFolder, labNames, openCompose } from '@kubelab/lab';

/**
 * Returns completion candidates, such as the names of existing labs or nodes. `lab` is the value of `--name`,
 * and `words` are the arguments before the one being completed.
 */
export type Source = (
  lab: string,
  words: readonly string[],
) => readonly string[] | Promise<readonly string[]>;

/** Tells the shell to complete file names if no other suggestion matches. */
export const FILES = Symbol('files');

export type Suggestions = readonly (string | Source | typeof FILES)[];

export const labs: Source = () => labNames();

export const memberNames: Source = async (lab) => (await membersIn(lab)).map(({ name }) => name);

export const nodeNames: Source = async (lab) =>
  (await membersIn(lab)).filter(({ kind }) => kind === 'node').map(({ name }) => name);

export const saveNames: Source = async (lab) => {
  const { SaveFolder } = await import('@kubelab/lab/saves');
  const found = await find(lab);
  return found === undefined ? [] : new SaveFolder(found.folder.images).names();
};

async function membersIn(lab: string) {
  return (await find(lab))?.plan.members ?? [];
}

/** Like `openLab`, but quicker, because it does not load the lab's driver. */
async function find(name: string) {
  const folder = new LabFolder(name);
  const state = await folder.read();
  return state === undefined ? openCompose(name) : { folder, plan: state.plan };
}
