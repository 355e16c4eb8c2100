import t from 'tap';
import { linkTo, readLink } from '../../console/links.ts';

t.test('a link keeps any text through a URL', async (t) => {
  const parameters = { key: '?a=b&c #%41+ü\\xff', empty: '' };
  t.same(readLink(new URL(linkTo('#keys', parameters), 'http://127.0.0.1/').hash), {
    view: '#keys',
    parameters,
  });
  t.same(readLink('#prompt'), { view: '#prompt', parameters: {} });
});
