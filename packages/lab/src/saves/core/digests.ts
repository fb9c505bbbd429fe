/**
 * Compares the digests that `files.sh` prints. Pure.
 *
 * A digest has up to three parts. The first covers the files' names, sizes, times, modes and owners. The last
 * covers their extended attributes, which are slow to read. The middle one covers the times at which their
 * inodes last changed, so if it is the same as in the save, the attributes are too.
 */
function partsOf(digest: string | undefined) {
  const [files, inodes, attributes = ''] = digest?.split('_') ?? [];
  return { files, inodes, attributes };
}

export function hasSameFiles(a: string | undefined, b: string | undefined): boolean {
  return partsOf(a).files === partsOf(b).files;
}

/** Reports whether files are as they were saved. `present` has no attributes; `readAll` also reads those. */
export async function isUnchanged(
  saved: string | undefined,
  present: string | undefined,
  readAll: () => Promise<string | undefined>,
): Promise<boolean> {
  if (!hasSameFiles(saved, present)) return false;
  if (partsOf(saved).inodes === partsOf(present).inodes) return true;
  return partsOf(saved).attributes === partsOf(await readAll()).attributes;
}
