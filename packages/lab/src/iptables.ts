import { tryRun } from './run.ts';

/** The variant of the program that can use this table. The default one usually needs nftables, and the legacy one does not. */
export async function findIptables(program: string, table = 'nat'): Promise<string | undefined> {
  for (const tool of [program, `${program}-legacy`]) {
    if ((await tryRun([tool, '--wait', '-t', table, '-S', 'OUTPUT'])) !== undefined) return tool;
  }
  return undefined;
}
