/** The umask belongs to the process, so overlapping calls share one change. */
let users = 0;
let original = 0;

/**
 * Sets the umask to 022 until the result is disposed, because non-root pods must be able to read a node's
 * files. The lab's folder has mode 700, so other users of the host still cannot read them.
 */
export function standardUmask(): Disposable {
  if (users++ === 0) original = process.umask(0o022);
  return { [Symbol.dispose]: () => void (--users === 0 && process.umask(original)) };
}
