import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import {
  AUTHORIZER_TYPE,
  authorizerValue,
  BOOL,
  type CelType,
  CompileError,
  COST_PER_CALL_MAX,
  CostLimitError,
  DYN,
  Environment,
  escapeField,
  EvaluationError,
  fromJson,
  INT,
  listOf,
  mapOf,
  STRING,
  structOf,
  toJson,
  unescapeField,
} from './index.ts';

const SPEC: Readonly<Record<string, CelType>> = {
  replicas: INT,
  name: STRING,
  tags: { ...listOf(STRING), listType: 'set' },
  labels: mapOf(STRING, STRING),
};
const spec = structOf('Spec', (name) => (Object.hasOwn(SPEC, name) ? SPEC[name] : undefined));
const environment = new Environment({ variables: { self: spec, object: DYN, authorizer: AUTHORIZER_TYPE } });
const SELF = { replicas: 3, name: 'web', tags: ['a', 'b'], labels: { app: 'shop', 'x/y': 'z' } };

function evaluate(source: string, costMax?: number): unknown {
  const variables = {
    self: fromJson(SELF, spec),
    object: fromJson({
      spec: { replicas: 2, ratio: 0.5, items: [{ n: 1 }, { n: 2 }] },
      metadata: { namespace: 'ns' },
    }),
    authorizer: authorizerValue(({ verb, resource }) => ({
      allowed: verb === 'get' && resource === 'pods',
      reason: 'r',
    })),
  };
  return toJson(environment.compile(source).evaluate(variables, costMax).value);
}

const TRUE = [
  // Language
  '1 + 2 * 3 == 7 && !(1 > 2)', '"a" + "b" == "ab"', '[1, 2] + [3] == [1, 2, 3]', '{"a": 1}.a == 1', '7 / 2 == 3 && -7 % 3 == -1',
  'true ? true : 1 / 0 == 1', 'true || 1 / 0 == 1', '1 / 0 == 1 || true', '!(false && 1 / 0 == 1)', '1 < 1.5 && 2u > 1',
  'self.replicas == 3 && self.name == "web"', 'has(self.name) && !has(object.spec.nothing)', 'object.metadata.namespace == "ns"',
  'object.spec.replicas == 2 && object.spec.ratio == 0.5', 'object.spec.items.all(i, i.n > 0)', '"app" in self.labels && self.labels["x/y"] == "z"',
  'type(self.replicas) == int && type("") == string', 'dyn(1) == 1.0', "r'\\d' == '\\\\d' && 'é'.size() == 1 && b'\\xff'.size() == 1",
  'type(ip("10.0.0.1")) == net.IP && type(cidr("10.0.0.0/8")) == net.CIDR', "'%e'.format([3.14]) == '3.140000×10⁰⁰'",
  "optional.ofNonZeroValue(duration('0s')) == optional.none()", "!optional.ofNonZeroValue(timestamp('0001-01-01T00:00:00Z')).hasValue()",
  'lists.range(3).sortBy(e, -e) == [2, 1, 0]',
  '[1, 2].includes(2) && ![1].includes(2) && "a".includes("a") && !"ab".includes("a")',
  // Macros
  '[1, 2, 3].exists(x, x == 2)', '[1, 2, 3].exists_one(x, x > 2)', '[1, 2].map(x, x * 2) == [2, 4]', '[1, 2, 3].map(x, x > 1, x * x) == [4, 9]',
  '[1, 2, 3].filter(x, x != 2) == [1, 3]', '[3, 1].all(i, v, v >= i)', '[5].transformMap(i, v, v + i) == {0: 5}', 'cel.bind(x, 2, x * x) == 4',
  '{"a": 1, "b": 2}.transformList(k, v, k + string(v)).sort() == ["a1", "b2"]', '[1, 2].exists(x, x / 0 == 1 || x == 2)',
  '[[1, 2], [3]].all(a, a.all(b, b > 0 && a.size() > 0))', 'self.tags.map(x, self.tags.map(y, x + y))[1][0] == "ba"',
  // Optionals
  'object.?spec.?nothing.orValue(4) == 4', 'object.?spec.replicas.value() == 2', 'optional.none().or(optional.of(1)).hasValue()',
  'optional.of(dyn(null)).orValue(1) == null',
  '[1, ?optional.none(), 2].size() == 2', '{?"a": optional.of(1)}.a == 1', 'self.labels[?"app"].optMap(v, v + "!").orValue("") == "shop!"',
  // Strings, lists, sets
  '"a,b,c".split(",", 2) == ["a", "b,c"]', '"hello".substring(1, 3) == "el"', '"tacocat".indexOf("c", 3) == 4', '["a", "b"].join("-") == "a-b"',
  '"aXb".lowerAscii() == "axb"', '"%s=%d (%.2f)".format(["a", 1, 1.5]) == "a=1 (1.50)"', '"hehe".replace("he", "x", 1) == "xhe"',
  '[3, 1, 2].sort() == [1, 2, 3] && [1, 2].isSorted() && [1, 2].sum() == 3', '[1, 2].max() == 2', '[1, 2, 2].lastIndexOf(2) == 2',
  '["bb", "a"].sortBy(x, size(x)) == ["a", "bb"]', '[[1], [2]].flatten() == [1, 2]', '[1, 1].distinct() == [1]', 'lists.range(3) == [0, 1, 2]',
  'sets.contains([1, 2], [2]) && sets.equivalent([1], [1, 1]) && !sets.intersects([1], [2])', '"abc 12".find("[0-9]+") == "12"',
  '"1 a 2".findAll("[0-9]") == ["1", "2"]', '"abc".matches("^a.c$")', 'self.tags == ["b", "a"]',
  // Time
  'duration("1h30m") == duration("90m") && duration("90m").getHours() == 1', 'timestamp("2024-02-01T12:00:00Z").getMonth() == 1',
  'timestamp("2024-01-01T00:00:00Z") + duration("24h") == timestamp("2024-01-02T00:00:00Z")',
  'timestamp("1970-01-01T12:00:00Z").getSeconds("Africa/Monrovia") == 30',
  'timestamp("2024-07-01T12:00:00Z").getHours("Europe/Berlin") == 14', 'string(duration("1.5s")) == "1.5s"',
  // Kubernetes' libraries
  'quantity("1.5Gi").isGreaterThan(quantity("1G")) && quantity("50k").add(20) == quantity("50020")', 'quantity("2").asInteger() == 2',
  'isQuantity("1Mi") && !isQuantity("Three")', 'url("https://a.io:80/p?k=v&k=w").getPort() == "80"', 'url("https://a.io/p q").getEscapedPath() == "/p%20q"',
  'url("https://[::1]:80/").getHostname() == "::1" && url("https://a/p?k=v&k=w").getQuery()["k"] == ["v", "w"]', 'isURL("/abs") && !isURL("../rel")',
  'ip("10.0.0.1").family() == 4 && isIP("::1") && !isIP("10.0.0.256") && ip.isCanonical("2001:db8::abcd")', '!ip.isCanonical("2001:DB8::ABCD")',
  'cidr("10.0.0.0/8").containsIP("10.1.2.3") && !cidr("10.0.0.0/8").containsCIDR("11.0.0.0/24")', 'cidr("10.1.2.3/16").masked() == cidr("10.1.0.0/16")',
  'ip("169.254.1.1").isLinkLocalUnicast() && ip("127.0.0.1").isLoopback() && !ip("255.255.255.255").isGlobalUnicast()',
  '!format.dns1123Label().validate("my-name").hasValue()', 'format.named("dns1123Label").value().validate("No!").value().size() > 0',
  'semver("1.2.3").isLessThan(semver("1.10.0")) && semver("v1.0", true).major() == 1 && !isSemver("v1.0")', 'semver("1.0.0-a").isLessThan(semver("1.0.0"))',
  'jsonpatch.escapeKey("a/b~c") == "a~1b~0c"', 'authorizer.group("").resource("pods").namespace("x").check("get").allowed()',
  '!authorizer.group("").resource("pods").check("delete").allowed()',
]; // biome-ignore format: a table

const REFUSED: readonly [string, string][] = [
  ['self.nothing == 1', "ERROR: <input>:1:5: undefined field 'nothing'\n | self.nothing == 1\n | ....^"],
  ['foo', "ERROR: <input>:1:1: undeclared reference to 'foo'\n | foo\n | ^"],
  ['self.replicas + "a"', "ERROR: <input>:1:15: found no matching overload for '_+_' applied to '(int, string)'\n | self.replicas + \"a\"\n | ..............^"],
  ['self.name.startsWith(1)', "ERROR: <input>:1:21: found no matching overload for 'startsWith' applied to 'string.(int)'\n | self.name.startsWith(1)\n | ....................^"],
  ['[1, "a"]', "ERROR: <input>:1:5: expected type 'int' but found 'string'\n | [1, \"a\"]\n | ....^"],
  ['self.replicas.all(x, true)', "ERROR: <input>:1:5: expression of type 'int' cannot be range of a comprehension (must be list, map, or dynamic)\n | self.replicas.all(x, true)\n | ....^"],
]; // biome-ignore format: a table

suite('CEL', () => {
  test("the examples in Kubernetes' documentation evaluate to true", () => {
    for (const source of TRUE) assert.equal(evaluate(source), true, source);
  });

  test("an invalid expression is rejected with its position and cel-go's message", () => {
    for (const [source, message] of REFUSED) {
      assert.throws(() => environment.compile(source), { name: CompileError.name, message });
    }
    for (const source of [
      '',
      '1 +',
      'self.',
      '"open',
      'a ? b',
      '(1',
      'for',
      '1 2',
      '@',
      `${'('.repeat(300)}1${')'.repeat(300)}`,
    ]) {
      assert.throws(() => environment.compile(source), CompileError, source);
    }
  });

  test('runtime errors report their cause', () => {
    const cases: readonly [string, RegExp][] = [
      ['object.nothing == 1', /no such key: nothing/],
      ['1 / (self.replicas - 3) == 1', /division by zero/],
      ['[1][self.replicas] == 1', /index out of bounds: 3/],
      ['9223372036854775807 + self.replicas == 1', /integer overflow/],
      ['int("x") == 1', /invalid syntax/],
      ['object.spec + 1 == 1', /no such overload/],
    ];
    for (const [source, message] of cases) {
      assert.throws(() => evaluate(source), { name: EvaluationError.name, message }, source);
    }
  });

  test('evaluation stops when the cost limit is exceeded', () => {
    const many = 'lists.range(10000).all(x, lists.range(10000).all(y, x + y >= 0))';
    assert.throws(() => evaluate(many, COST_PER_CALL_MAX), CostLimitError);
    assert.equal(evaluate('self.replicas > 1 || true', 10), true);
  });

  test('a pathological regular expression does not cause backtracking', () => {
    assert.equal(evaluate(`"${'a'.repeat(60)}!".matches("^(a+)+$")`), false);
  });

  test('the maximum cost is estimated from the size limits of the types', () => {
    const bounded = { ...listOf({ ...STRING, elementsMax: 10 }), elementsMax: 5 };
    const env = new Environment({ variables: { small: bounded, large: listOf(STRING), self: spec } });
    assert.ok(env.compile('small.all(x, x.contains("a"))').costMax < 100);
    assert.equal(env.compile('large.all(x, x.contains("a"))').costMax, Infinity);
    assert.equal(env.compile('self.replicas > 1').costMax, 3);
    assert.equal(env.compile('small.includes("a")').costMax, 11);
    assert.ok(env.compile('small.all(x, url(x).getHost().matches("a"))').costMax < 100);
  });

  test("the estimated cost is no higher than upstream's, so that published CRDs are accepted", () => {
    const texts = { ...listOf(STRING), elementsMax: 8 };
    const fields = new Map([['hosts', texts]]);
    const self = { ...structOf('object', (name) => fields.get(name)), elementsMax: 0 };
    const env = new Environment({ variables: { self, texts } });
    assert.ok(env.compile('texts.all(host, !host.startsWith("internal."))').costMax < 100);
    assert.ok(
      env.compile('(has(self.hosts) ? self.hosts : []).exists(host, host.contains("/"))').costMax < 100,
    );
    assert.equal(env.compile('self.hosts.exists(host, host.contains("/"))').costMax, Infinity);
  });

  test('a struct literal of a known type can be created and converted to JSON', () => {
    const types = new Map([['Object', structOf('Object', (name) => (name === 'spec' ? DYN : undefined))]]);
    const env = new Environment({ variables: { on: BOOL }, structType: (name) => types.get(name) });
    const program = env.compile(
      'Object{spec: {"replicas": 1, ?"on": on ? optional.of(2) : optional.none()}}',
    );
    assert.equal(program.type.name, 'Object');
    assert.deepEqual(toJson(program.evaluate({ on: false }).value), { spec: { replicas: 1 } });
    assert.throws(() => env.compile('Object{other: 1}'), /undefined field 'other'/);
  });

  test('escaped property names round-trip', () => {
    const spellings = {
      'a-b.c/d': 'a__dash__b__dot__c__slash__d',
      namespace: '__namespace__',
      a__b: 'a__underscores__b',
    };
    for (const [name, spelling] of Object.entries(spellings)) {
      assert.equal(escapeField(name), spelling);
      assert.equal(unescapeField(spelling), name);
    }
    assert.equal(escapeField('a b'), undefined);
  });
});

test('literal durations, timestamps and patterns are checked when an expression is compiled', () => {
  const environment = new Environment({ variables: {} });
  assert.throws(() => environment.compile('duration("x")'), /invalid duration argument/);
  assert.throws(() => environment.compile('timestamp("x")'), /invalid timestamp argument/);
  assert.throws(() => environment.compile('"a".matches("[")'), /invalid matches argument/);
});

test('flatten keeps the type of the items', () => {
  assert.deepEqual(new Environment({ variables: {} }).compile('[[1], [2]].flatten()').type.params, [INT]);
});

test('an integer that a double would round is not converted to JSON', () => {
  assert.throws(() => toJson(2n ** 63n - 1n), /too large/);
});

test('has() is false for a field of null', () => {
  const program = new Environment({ variables: { params: DYN } }).compile('has(params.metadata)');
  assert.equal(program.evaluate({ params: null }).value, false);
});
