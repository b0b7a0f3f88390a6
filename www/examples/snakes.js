// The rules of game.html, for cluster.machine(). snakes.test.js tests them.

// The board is W cells wide. A cell is identified by one number, counted row by row.
export const W = 32;
const H = 20;
export const ways = { ArrowUp: [0, -1], ArrowDown: [0, 1], ArrowLeft: [-1, 0], ArrowRight: [1, 0] };
const step = (cell, way) => ((cell + ways[way][0] + W) % W) + W * ((Math.floor(cell / W) + ways[way][1] + H) % H);
const born = (seat) => ({ cells: [W * (2 + 5 * seat) + 3], long: 4, way: "ArrowRight", wish: "ArrowRight" });

export const version = 1;
export const initial = { snakes: [0, 1, 2, 3].map(born), apple: 330 };

// A player dispatches { turn }. The host dispatches { here } for each move, with the ids of all open pages.
export function reduce(game, { turn, here }, { by, random }) {
  if (here) return { ...move(seat(game.snakes, here), game.apple, random), host: by };
  if (!ways[turn] || !game.snakes.some(({ player }) => player === by)) throw new Error("You can only watch for now.");
  return { ...game, snakes: game.snakes.map((snake) => (snake.player === by ? { ...snake, wish: turn } : snake)) };
}

function seat(snakes, here) {
  const waiting = here.filter((id) => !snakes.some(({ player }) => player === id));
  return snakes.map((snake) => (here.includes(snake.player) ? snake : { ...snake, player: waiting.shift() }));
}

function move(snakes, apple, random) {
  const taken = new Set(snakes.flatMap(({ cells }) => cells));
  return {
    snakes: snakes.map((snake, seat) => {
      const [head] = snake.cells,
        wish = snake.player ? snake.wish : robot(snake, apple, taken, random);
      // A snake cannot reverse.
      const way = step(step(head, wish), snake.way) === head ? snake.way : wish,
        next = step(head, way);
      if (taken.has(next)) return { ...snake, ...born(seat) };
      taken.add(next);
      const long = snake.long + (next === apple);
      while (taken.has(apple)) apple = Math.floor(random() * W * H);
      return { ...snake, cells: [next, ...snake.cells].slice(0, long), long, way };
    }),
    apple,
  };
}

// Steers a snake that has no player. It usually keeps its direction, and otherwise turns toward the apple.
function robot({ cells: [head], way }, apple, taken, random) {
  const there = [apple % W > head % W ? "ArrowRight" : "ArrowLeft", apple > head ? "ArrowDown" : "ArrowUp"];
  if (apple % W === head % W) there.reverse();
  return [...(random() < 0.6 ? [way] : there), ...Object.keys(ways)].find((way) => !taken.has(step(head, way))) ?? way;
}
