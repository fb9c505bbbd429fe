/**
 * Tells whether two engines have the same image. Their IDs cannot, because image stores derive them
 * differently. Pure.
 */
import { hash } from 'node:crypto';

/** The `config` of an OCI image, which Docker calls `Config`. */
export interface ImageSettings {
  readonly Env?: readonly string[] | null | undefined;
  readonly Entrypoint?: readonly string[] | string | null | undefined;
  readonly Cmd?: readonly string[] | null | undefined;
  readonly WorkingDir?: string | undefined;
  readonly User?: string | undefined;
}

/** Returns a hash of an image's files and of how it is started, or undefined if its layers are unknown. */
export function contentsOf(
  layers: readonly string[] | null | undefined,
  settings: ImageSettings | null | undefined,
): string | undefined {
  const { Env, Entrypoint, Cmd, WorkingDir, User } = settings ?? {};
  const parts = [layers, Env ?? [], Entrypoint ?? [], Cmd ?? [], WorkingDir ?? '', User ?? ''];
  return layers ? hash('sha256', JSON.stringify(parts)) : undefined;
}

/**
 * The folder, below the kubelet's, with a record for each pull or load whose files may not be on disk yet.
 */
export const UNSYNCED_IMAGES = 'unsynced-images';

export interface UnsyncedImages {
  readonly names: readonly string[];
  /** The images that the node had before, which are safe. */
  readonly syncedIds?: readonly string[];
}
