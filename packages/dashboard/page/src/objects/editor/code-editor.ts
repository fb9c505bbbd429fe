/** CodeMirror, set up for Kubernetes YAML in the dashboard's colours. */
import { acceptCompletion, autocompletion } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab, isolateHistory } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { foldGutter, HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { lintGutter, setDiagnostics } from '@codemirror/lint';
import { highlightSelectionMatches, search, searchKeymap } from '@codemirror/search';
import { Compartment, EditorState, Transaction } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { changedRanges } from '../../../../src/core/changed-ranges.ts';
import type { TextProblem } from '../../../../src/core/yaml-text.ts';
import { styleNonce } from '../style-nonce.ts';
import { type Explained, FieldGuide } from './field-guide.ts';

interface Handlers {
  /** Called for the user's own changes, with the text before and after. */
  readonly onEdit: (text: string, before: string) => void;
  readonly onField: (field: Explained | undefined) => void;
}

const COLOURS = HighlightStyle.define([
  { tag: tags.definition(tags.propertyName), class: 'yaml-key' },
  { tag: [tags.string, tags.special(tags.string)], class: 'yaml-string' },
  { tag: [tags.comment, tags.meta], class: 'yaml-comment' },
  { tag: [tags.labelName, tags.typeName], class: 'yaml-anchor' },
]);

const THEME = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '0.8125rem / 1.6 var(--mono)', fontFeatureSettings: '"liga" 0, "calt" 0' },
  '.cm-content': { padding: '0.8rem 0', caretColor: 'var(--ink)' },
  '.cm-gutters': { background: 'var(--sunk)', color: 'var(--faint)', border: 'none' },
  '.cm-panels': { background: 'var(--sunk)', color: 'inherit', borderColor: 'var(--line)', zIndex: 1 },
  '.cm-textfield, .cm-button': {
    background: 'var(--card)',
    border: '1px solid var(--line)',
    borderRadius: '7px',
    fontSize: 'var(--step--1)',
  },
  '.cm-tooltip': {
    background: 'var(--card)',
    border: '1px solid var(--line)',
    borderRadius: '9px',
    boxShadow: 'var(--shadow)',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    background: 'var(--blue-wash)',
    color: 'var(--blue)',
  },
  '.cm-completionInfo': {
    whiteSpace: 'pre-line',
    overflowWrap: 'anywhere',
    maxHeight: '14rem',
    overflow: 'auto',
  },
  '.cm-searchMatch': { background: 'var(--amber-wash)', outline: '1px solid var(--amber)' },
  '.cm-selectionMatch': { background: 'var(--blue-wash)' },
  '.cm-foldPlaceholder': { background: 'var(--sunk)', borderColor: 'var(--line)' },
});

export class CodeEditor {
  readonly #view: EditorView;
  readonly #access = new Compartment();

  constructor(parent: HTMLElement, text: string, { onEdit, onField }: Handlers) {
    const guide = new FieldGuide();
    const listener = EditorView.updateListener.of((update) => {
      const { state, startState, transactions } = update;
      const isOwn = transactions.some((each) => each.docChanged && !each.annotation(Transaction.remote));
      if (isOwn) onEdit(state.doc.toString(), startState.doc.toString());

      if (isOwn || update.selectionSet)
        void guide
          .explain(state.doc.toString(), state.selection.main.head)
          .then((field) => update.view.state.selection.eq(state.selection) && onField(field));
    });

    this.#view = new EditorView({
      parent,
      doc: text,
      extensions: [
        EditorView.cspNonce.of(styleNonce()),
        EditorView.contentAttributes.of({ 'aria-label': 'YAML', tabindex: '0' }),
        this.#access.of([]),
        [lintGutter(), lineNumbers(), foldGutter(), highlightSpecialChars(), highlightSelectionMatches()],
        [yaml(), syntaxHighlighting(COLOURS), THEME],
        [history(), search({ top: true })],
        autocompletion({ override: [(context) => guide.complete(context)], icons: false }),
        keymap.of([
          { key: 'Tab', run: acceptCompletion },
          indentWithTab,
          ...defaultKeymap,
          ...searchKeymap,
          ...historyKeymap,
        ]),
        listener,
      ],
    });
  }

  /** Shows another text. This is not an edit, so it cannot be undone. */
  show(text: string): void {
    const annotations = [Transaction.remote.of(true), Transaction.addToHistory.of(false)];
    const changes = changedRanges(this.#view.state.doc.toString(), text);
    if (changes.length > 0) this.#view.dispatch({ changes, annotations });
  }

  /** Replaces the text in one edit that the user can undo. */
  replace(text: string): void {
    const changes = changedRanges(this.#view.state.doc.toString(), text);
    this.#view.dispatch({ changes, annotations: isolateHistory.of('full') });
  }

  setReadOnly(isReadOnly: boolean): void {
    this.#view.dispatch({ effects: this.#access.reconfigure(EditorState.readOnly.of(isReadOnly)) });
  }

  mark(problems: readonly TextProblem[]): void {
    const diagnostics = problems.flatMap(({ line, text }) =>
      line === undefined ? [] : [{ ...this.#rangeOf(line), severity: 'error' as const, message: text }],
    );
    this.#view.dispatch(setDiagnostics(this.#view.state, diagnostics));
  }

  select(line: number): void {
    const { from, to } = this.#rangeOf(line);
    const effects = EditorView.scrollIntoView(from, { y: 'center' });
    this.#view.dispatch({ selection: { anchor: from, head: to }, effects });
    this.#view.focus();
  }

  close(): void {
    this.#view.destroy();
  }

  /** Returns the range of a line without its indentation. */
  #rangeOf(line: number) {
    const { doc } = this.#view.state;
    const { to, text } = doc.line(Math.min(line, doc.lines));
    return { from: to - text.trimStart().length, to };
  }
}
