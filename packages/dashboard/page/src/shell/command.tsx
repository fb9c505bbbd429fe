import { shellQuote } from '@kubelab/component-base/shell-quote';
import { commandsFor } from '@kubelab/ui-common/commands';
import { useRef, useState } from 'preact/hooks';
import { session } from '../api/session.ts';
import { Button } from './button.tsx';

/** Joins words into a command line, with quotes where a shell needs them. Leaves out undefined and false. */
export function commandLine(...words: readonly (string | undefined | false)[]): string {
  return words.flatMap((word) => (typeof word === 'string' ? [shellQuote(word)] : [])).join(' ');
}

/** Rewrites the `kubectl` and `kubelab` commands of a command line, so that they work for this lab. */
export function forThisLab(command: string): string {
  return commandsFor(session.value, command);
}

/**
 * Shows a command, such as `kubectl cordon node-1`, as it works for this lab, with a button that copies it.
 */
export function Command({ text }: { readonly text: string }) {
  const line = forThisLab(text);
  const code = useRef<HTMLElement>(null);
  const [copied, setCopied] = useState('');
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(line);
      setCopied(line);
    } catch {
      // Without access to the clipboard, the user can copy the selection.
      if (code.current !== null) getSelection()?.selectAllChildren(code.current);
    }
  };
  return (
    <div class="command">
      <code ref={code}>{line}</code>
      <Button class="is-quiet" onClick={() => void copy()}>
        {copied === line ? 'Copied' : 'Copy'}
      </Button>
    </div>
  );
}
