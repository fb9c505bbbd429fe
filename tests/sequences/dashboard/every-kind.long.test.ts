import { test } from 'node:test';
import { verify } from '../verify.ts';
import { DASHBOARD } from './run.ts';
import type { Sequence } from './sequence.ts';

const TOUR: Sequence = {
  driver: 'hollow',
  isLight: true,
  steps: [{ do: 'visit', name: 'every kind', at: 1 }],
};

test('the administrator can open an object of every kind', (t) => verify(t, DASHBOARD, TOUR));

test('a token for one namespace can open an object of every kind, or is told that it may not', (t) =>
  verify(t, DASHBOARD, { ...TOUR, role: 'view' }));
