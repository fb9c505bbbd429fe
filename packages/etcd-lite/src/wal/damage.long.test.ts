await import('./damage.test.ts');
