#!/usr/bin/env node
// What npm installs as `balsa-server`. Unlike the file of that name it needs no shell, which Windows lacks.
import { createRequire } from 'node:module';
import { execWithMallocSettings } from '../dist/src/world/service/malloc.js';

execWithMallocSettings();
createRequire(import.meta.url)('../dist/bundle/main.cjs');
