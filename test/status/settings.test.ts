import t from 'tap';
import { findParameter, isSensitive } from '../../src/config/parameters.ts';
import { COMPARED_SETTINGS, differencesInGroup, RENAMED } from '../../src/status/settings.ts';

t.test('the compared settings exist, and none is a secret', async (t) => {
  t.same(
    COMPARED_SETTINGS.filter((name) => findParameter(name) === undefined),
    [RENAMED],
  );
  t.same(COMPARED_SETTINGS.filter(isSensitive), []);
});

t.test('a witness, or a node of an older release, differs from nobody', async (t) => {
  const reports = [{ timeout: '1' }, {}, undefined].map((settings, i) => ({
    server: { address: `h:${i}` },
    settings,
  }));
  t.same(differencesInGroup(reports), []);
});
