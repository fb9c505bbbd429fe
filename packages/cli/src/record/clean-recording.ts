/**
 * Redacts secrets from the data that was read from a lab. All data passes through this module before it is
 * written to a file.
 */
import { apiWords } from '@kubelab/api/vocabulary';
import { Cleaner, type History, type Recording } from '@kubelab/inspect/recording';
import { finishHistory } from './read-history.ts';

/** Why a file that users share leaves out what pods wrote. */
export const UNREAD_SECRETS = 'some Secrets could not be read, so their values cannot be redacted';

export function cleanerOf(
  history: History,
  secrets: readonly (object | undefined)[],
  members: readonly { readonly name: string }[],
): Cleaner {
  return new Cleaner(
    [...history.versions.map(({ object }) => object), ...secrets].filter((object) => object !== undefined),
    [...apiWords(), ...history.kinds.map(({ resource }) => resource), ...members.map(({ name }) => name)],
  );
}

/**
 * Returns the recording with its secrets redacted. `secrets` contains versions of Secret objects, including
 * versions that the recording lacks. An entry is undefined if that version could not be read.
 */
export function cleanRecording(raw: Recording, secrets: readonly (object | undefined)[]): Recording {
  const { history, members, traces } = raw;
  const cleaner = cleanerOf(history, secrets, members);
  const writtenMs = new Map(
    traces.steps.map(({ revision = 0, atMs, admitMs = 0, storeMs = 0 }) => [
      revision,
      Math.round(atMs + admitMs + storeMs),
    ]),
  );
  // List the fields explicitly, so that a new field in `Recording` causes a compile error. It must then be
  // redacted here, or copied if it is harmless.
  return {
    lab: raw.lab,
    driver: raw.driver,
    madeAtMs: raw.madeAtMs,
    members,
    faults: raw.faults,
    raft: cleaner.cleanStrings(raw.raft),
    history: finishHistory(history, cleaner, writtenMs),
    placements: cleaner.cleanStrings(raw.placements),
    traces: cleaner.cleanStrings(traces),
    logs: raw.logs.map(({ name, text }) => ({ name, text: cleaner.cleanLog(text) })),
    missing: cleaner.cleanStrings(raw.missing),
  };
}
