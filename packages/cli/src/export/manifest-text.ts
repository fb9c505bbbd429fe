import { Document, visit } from 'yaml';
import type { Manifest } from './manifest.ts';

/** Strings that some YAML parsers would read as a number, a date, a merge key or null. */
const AMBIGUOUS = /^[\d.+\-=<~]/;

const MERGE = 'tag:yaml.org,2002:merge';

/**
 * Formats an object as YAML 1.1, which kubectl reads. In that version an unquoted `yes` or `12:30` is not a
 * string. Pure.
 */
export function manifestText(object: Manifest): string {
  const document = new Document(object, {
    version: '1.1',
    aliasDuplicateObjects: false,
    // Disable the merge tag, because "<<" in an API object is an ordinary string and not a YAML merge key.
    customTags: (tags) => tags.filter((tag) => typeof tag === 'string' || tag.tag !== MERGE),
  });
  visit(document, {
    Scalar(_, node) {
      if (typeof node.value === 'string' && AMBIGUOUS.test(node.value) && !node.value.includes('\n'))
        node.type = 'QUOTE_DOUBLE';
    },
  });
  return document.toString({ lineWidth: 0 });
}
