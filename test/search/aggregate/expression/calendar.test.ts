import t from 'tap';
import { Prng } from '../../../../src/base/prng.ts';
import { calendarTime, DAY, daysTo } from '../../../../src/search/aggregate/expression/calendar.ts';

t.test("the calendar agrees with JavaScript's", async (t) => {
  const random = new Prng(1, 1);
  const turns = [1900, 2000, 2024, 2100].flatMap((year) =>
    [0, 2].flatMap((month) => [-1, 0].map((offset) => Date.UTC(year, month, 1) / 1000 + offset)),
  );
  const drawn = Array.from(
    { length: 5000 },
    (_, i) => (random.below(2e10) - 1e10) * (i % 2 ? 1 : 799),
  );
  const wrong = [...turns, ...drawn].filter((unix) => {
    const date = new Date(unix * 1000);
    const { year, month, day, weekday, hour, minute, second } = calendarTime(unix);
    const expected = ['FullYear', 'Month', 'Date', 'Day', 'Hours', 'Minutes', 'Seconds'].map(
      (part) => date[`getUTC${part}`](),
    );
    return (
      `${[year, month, day, weekday, hour, minute, second]}` !== `${expected}` ||
      daysTo(year, month, day) !== Math.floor(unix / DAY)
    );
  });
  t.same(wrong, []);
});
