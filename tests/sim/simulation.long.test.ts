await import('./simulation.test.ts');
