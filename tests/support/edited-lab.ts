import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeFreshClone } from './clone.ts';
import { execute, must, type Outcome, ROOT, type RunOptions, TestLab } from './lab.ts';

/** A lab that runs from its own copy of the checkout, so that its sources can be edited. */
export class EditedLab extends TestLab {
  override checkout = join(this.home, 'checkout');

  async copyCheckout(): Promise<void> {
    await writeFreshClone(this.checkout);
    // Hard links only work within a file system.
    const copy = 'cp -al "$0" "$1" 2>/dev/null || { rm -rf "$1" && cp -a "$0" "$1"; }; rm -rf "$1/.cache"';
    const folders = [ROOT, this.checkout].map((root) => join(root, 'node_modules'));
    must('copying node_modules', await execute('sh', ['-c', copy, ...folders], { timeoutMs: 300_000 }));
  }

  /** The first command in a new checkout bundles the sources, and may build an image. */
  override kubelab(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return super.kubelab(words, { timeoutMs: 600_000, ...options });
  }

  read(path: string): string {
    return readFileSync(join(this.checkout, path), 'utf8');
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.checkout, path)), { recursive: true });
    writeFileSync(join(this.checkout, path), text);
  }
}
