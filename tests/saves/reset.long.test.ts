import { test } from 'node:test';
import { seededRandom } from '@kubelab/component-base';
import { type Damage, OF_MEMBERS, OF_OBJECTS, OF_THE_API } from '../support/damage.ts';
import { SavedLab } from '../support/saved-lab.ts';

const SEED = Number(process.env.SEED ?? 1);
/** The minimum number of rounds. The test continues until it has used every kind of damage. */
const ROUNDS = Number(process.env.ROUNDS ?? 10);
const KINDS = Object.keys({ ...OF_OBJECTS, ...OF_THE_API, ...OF_MEMBERS }).length;

test(`a reset restores the saved objects after each of ${KINDS} kinds of damage, in random combinations`, {
  timeout: 1_800_000,
}, async (t) => {
  const lab = new SavedLab('damage');
  t.after(() => lab.remove());
  await lab.up();
  await lab.furnish();
  await lab.ok(['save', 'shop']);
  const saved = await lab.contents();
  const random = seededRandom(SEED);
  const pick = <T>(things: readonly T[]) => things[random.int(things.length)] as T;
  const used = new Set<string>();
  /**
   * Picks random ways to damage the lab from `damages`. None is repeated until all of them have been used.
   */
  const some = (damages: Record<string, Damage>, counts: readonly number[]) =>
    Array.from({ length: pick(counts) }, () => {
      const unused = Object.entries(damages).filter(([name]) => !used.has(name));
      const picked = pick(unused.length > 0 ? unused : Object.entries(damages));
      used.add(picked[0]);
      return picked;
    });
  let renewalCount = 0;
  let round = 0;
  while (round < ROUNDS || used.size < KINDS) {
    round++;
    const damages = [
      ...some(OF_OBJECTS, [1, 2, 3, 4]),
      ...some(OF_THE_API, [0, 0, 1]),
      ...some(OF_MEMBERS, [0, 1]),
    ];
    const what = `in round ${round} of SEED=${SEED}: ${damages.map(([name]) => name).join(', ')}`;
    // Ignore errors from all but the first damage step, because an earlier step may have removed an object
    // that a later one needs.
    for (const [index, [, damage]] of damages.entries())
      await (index === 0 ? damage(lab, pick) : damage(lab, pick).catch(String));
    const stderr = await lab.reset('shop', what);
    if (stderr.includes('rebuilding etcd')) renewalCount++;
    await lab.assertContents(saved, what);
  }
  t.diagnostic(`etcd was rebuilt in ${renewalCount} of ${round} rounds`);
});
