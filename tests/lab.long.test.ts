await import('./lab.e2e.test.ts');
