/** Adapts the `yaml` library's YAML 1.1 schema to go-yaml, which Kubernetes uses. Runs in browsers too. */
import type { ScalarTag, Tags } from 'yaml';

/** Use as `customTags`. Dates, `10:30` and values that only resemble numbers are parsed as strings. */
export function kubernetesTags(tags: Tags): Tags {
  return tags.flatMap((tag): Tags => {
    if (typeof tag === 'string' || tag.collection !== undefined) return [tag];
    if (tag.tag === 'tag:yaml.org,2002:timestamp' || tag.format === 'TIME') return [];
    return [/:(int|float)$/.test(tag.tag) ? onlyNumbers(tag) : tag];
  });
}

/** The tag keeps its pattern, so that such strings are still quoted in output. */
function onlyNumbers(tag: ScalarTag): ScalarTag {
  return {
    ...tag,
    resolve(source, ...rest) {
      if (!isNumber(source)) return source;
      // The library takes this for an octal prefix without digits.
      return /^[-+]?0_+$/.test(source) ? 0 : tag.resolve(source, ...rest);
    },
  };
}

/** The library also matches values without digits (`.`, `e1`, `0x_`) and out of range (`12e4567`). */
function isNumber(source: string): boolean {
  if (/^[-+]?\.(inf|nan)$/i.test(source)) return true;
  // After a leading dot, go-yaml only accepts an underscore between two digits.
  if (source.startsWith('.') && /\D_|_(?!\d)/.test(source)) return false;

  const digits = source.replaceAll(/^[-+]|_/g, '');
  if (!Number.isFinite(Number(digits))) return false;
  return !/^0[xb]/.test(digits) || BigInt(digits) < 2n ** 64n;
}
