/**
 * Finds the parts of a text that must be redacted. It decodes the text with every known encoding and searches
 * each result.
 */
import { binarySpans, hasSignature, isCertificate, isText, isZlib } from './binary.ts';
import { merged, type Span, TextCache } from './bytes.ts';
import { credentialSpans, isSecretManifest } from './credentials.ts';
import { ENCODINGS, type Encoding, runsIn } from './encodings.ts';
import { beforeUnescaping, ESCAPINGS, FOLDING, MAYBE_ESCAPED, unescaped } from './escapes.ts';
import type { KnownValues } from './known-values.ts';

/**
 * Limits the work spent on decoding one line or one stretch of encoded data. The input is redacted if the
 * total size of its decoded forms exceeds this multiple of its own size.
 */
const EFFORT_MAX = 100;

interface Context {
  /** The text was decoded from base64 or the like. */
  readonly isEncoded: boolean;
  /** False if the input is not readable text, such as the result of decoding an ordinary word as base64. */
  readonly isText: boolean;
  /** Whether to search for credential patterns. False for JSON whose fields were already checked by name. */
  readonly findsCredentials: boolean;
  /**
   * Limits how many more bytes may be decoded. All nested decodings of the same line or encoded string share
   * this limit.
   */
  readonly budget?: Budget;
}

interface Budget {
  bytesLeft: number;
}

export class Search {
  readonly #known: KnownValues;
  readonly #encodings = ENCODINGS.map((encoding) => ({ encoding, verdicts: new TextCache<boolean>() }));

  constructor(known: KnownValues) {
    this.#known = known;
  }

  /** Returns the sorted, disjoint spans of the text that must be redacted. */
  spansIn(bytes: string, findsCredentials: boolean): Span[] {
    return merged(this.#withEscapes(bytes, { isEncoded: false, isText: true, findsCredentials }));
  }

  #withEscapes(bytes: string, context: Context): Span[] {
    const spans = this.#asWritten(bytes, context);
    if (!MAYBE_ESCAPED.test(bytes)) return spans;
    let at = 0;
    for (const line of bytes.split('\n')) {
      if (MAYBE_ESCAPED.test(line)) {
        const budget = context.budget ?? budgetFor(line);
        const found = this.#unescaping(line, { ...context, budget }, new Set([line]));
        for (const [start, end] of budget.bytesLeft < 0 ? [[0, line.length] as const] : found)
          spans.push([at + start, at + end]);
      }
      at += line.length + 1;
    }
    return spans;
  }

  /**
   * Decodes each kind of escaping, in every possible order, and searches each result. Most orders produce the
   * same text, so `seen` holds the texts that were already searched.
   */
  #unescaping(bytes: string, context: Context & { readonly budget: Budget }, seen: Set<string>): Span[] {
    return ESCAPINGS.flatMap((escaping) => {
      if (context.budget.bytesLeft < 0) return [];
      const plain = unescaped(bytes, escaping);
      if (seen.has(plain)) return [];
      seen.add(plain);
      context.budget.bytesLeft -= bytes.length;
      const found = [...this.#asWritten(plain, context), ...this.#unescaping(plain, context, seen)];
      return found.length === 0 ? [] : beforeUnescaping(merged(found), bytes, escaping);
    });
  }

  #asWritten(bytes: string, context: Context): Span[] {
    const spans = this.#known
      .find(bytes, context.isEncoded)
      .concat(
        this.#folded(bytes, context),
        context.isText ? binarySpans(bytes) : [],
        context.isText && context.findsCredentials ? credentialSpans(bytes) : [],
      );
    for (const { encoding, verdicts } of this.#encodings)
      for (const [run, span] of runsIn(bytes, encoding)) {
        let isUnsafe = verdicts.get(run);
        if (isUnsafe === undefined) {
          const budget = context.budget ?? budgetFor(run);
          isUnsafe = this.#isUnsafe(run, encoding, budget);
          // Cache the result only if the decoding budget did not run out. Otherwise, a later check with a
          // fresh budget may find that the same data is harmless.
          if (budget.bytesLeft >= 0) verdicts.set(run, isUnsafe);
        }
        if (isUnsafe) spans.push(span);
      }
    return spans;
  }

  #folded(bytes: string, { isEncoded }: Context): Span[] {
    const unfolded = unescaped(bytes, FOLDING);
    return unfolded === bytes ? [] : beforeUnescaping(this.#known.find(unfolded, isEncoded), bytes, FOLDING);
  }

  #isUnsafe(run: string, encoding: Encoding, budget: Budget): boolean {
    if (budget.bytesLeft < 0) return true;
    const decodings = encoding.decode(run);
    const [first = ''] = decodings;
    if (decodings.some(hasSignature) || (isZlib(first) && !isText(first))) return true;
    if (!decodings.some(isText) && !isCertificate(first) && encoding.isBlob(run)) return true;
    return decodings.some((bytes) => {
      budget.bytesLeft -= bytes.length;
      const context = { isEncoded: true, isText: isText(bytes), findsCredentials: true, budget };
      return isSecretManifest(bytes) || this.#withEscapes(bytes, context).length > 0 || budget.bytesLeft < 0;
    });
  }
}

function budgetFor({ length }: string): Budget {
  return { bytesLeft: EFFORT_MAX * length };
}
