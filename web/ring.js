// The ring as a dial: an arc for each node, as long as its share of the keys, and a mark for each second of its requests. The newest
// mark is green, older ones fade.
import { s } from "./elements.js";
import { number, short } from "./words.js";

const marks = 180,
  inner = 132,
  most = 44;
const around = (degrees, radius) => [
  Math.sin((degrees * Math.PI) / 180) * radius,
  -Math.cos((degrees * Math.PI) / 180) * radius,
];
const arc = (from, to, radius) => {
  const [x, y] = around(from, radius),
    [X, Y] = around(to - 0.001, radius);
  return `M${x} ${y}A${radius} ${radius} 0 ${to - from > 180 ? 1 : 0} 1 ${X} ${Y}`;
};

function nameOf(member, middle) {
  const [x, y] = around(middle, inner + most + 12),
    centred = Math.abs(x) < 24;
  const at = { x, "text-anchor": centred ? "middle" : x > 0 ? "start" : "end" },
    top = y + (centred ? (y < 0 ? -16 : 12) : 0);
  const name = Array.from(member.name.replace(/[\u0000-\u001f\u200e-\u202e]/g, "?"));
  return [
    s("text", { class: "ring-name", ...at, y: top }, name.length > 13 ? name.slice(0, 12).join("") + "…" : name.join("")),
    s(
      "text",
      { class: "ring-rack", ...at, y: top + 16 },
      member.state !== "down" ? `${member.rack}, ${Math.round(member.owns * 100)} %` : "down",
    ),
  ];
}

// requestsOf(i, ago): of node i in the second so long ago; null: not known. `resting`: the dial before anybody has logged in.
export function ring(nodes, { labels = false, resting = false, told, requestsOf }) {
  const gap = nodes.length > 1 ? 4 : 0;
  const big = s("text", { class: "ring-big", y: 8 }),
    small = s("text", { class: "ring-small", y: 34 });
  const picture = s("svg", {
    class: `ring${labels ? " labelled" : ""}${resting ? " resting" : ""}`,
    viewBox: labels ? "-300 -222 600 444" : "-182 -182 364 364",
    role: "img",
    "aria-label": told,
  });
  let at = 0,
    looked = null;
  const parts = nodes.map((member, i) => {
    const from = at * 360 + gap / 2,
      to = (at += member.owns) * 360 - gap / 2,
      count = Math.max(5, Math.round(((to - from) / 360) * marks));
    const lines = Array.from({ length: count }, (_, k) => ({
      angle: from + ((k + 0.5) * (to - from)) / count,
      line: s("line", {}),
    }));
    const group = s(
      "g",
      { class: `member ${member.state}`, onpointerenter: () => look(i), onpointerleave: () => look(null) },
      s("path", { class: "hit", d: arc(from, to, inner + 18) }),
      s("path", { class: "arc", d: arc(from, to, inner - 8) }),
      lines.map((l) => l.line),
      labels && nodes.length > 1 && nameOf(member, (from + to) / 2),
    );
    picture.append(group);
    return { i, lines, group };
  });
  picture.append(big, small);

  function look(i) {
    looked = i;
    draw();
  }
  function draw(seconds = Math.floor(Date.now() / 1000)) {
    for (const { i, lines, group } of parts) {
      group.classList.toggle("looked", looked === i);
      const n = lines.length,
        newest = seconds % n;
      const requests = lines.map((_, ago) => (resting ? 0 : requestsOf(i, ago) || 0)),
        greatest = Math.max(10, ...requests);
      lines.forEach(({ angle, line }, k) => {
        const age = (newest - k + n) % n;
        const length = resting ? 15 : requests[age] === 0 ? 2 : 4 + (requests[age] / greatest) * (most - 6);
        const [x1, y1] = around(angle, inner),
          [x2, y2] = around(angle, inner + length);
        for (const [name, value] of Object.entries({ x1, y1, x2, y2 })) line.setAttribute(name, value.toFixed(1));
        line.setAttribute("stroke-opacity", (1 - 0.76 * (age / n)).toFixed(2));
        line.classList.toggle("now", age === 0);
      });
    }
    if (resting) return void (big.textContent = "ringlet");
    const counted = looked === null ? nodes.map((_, i) => requestsOf(i, 0)) : [requestsOf(looked, 0)];
    const sum = counted.reduce((all, one) => all + (one || 0), 0);
    big.textContent = sum >= 1e5 ? short(sum) : number(sum);
    const name = looked === null ? "" : nodes[looked].name;
    small.textContent = looked === null ? "requests per second" : name.length > 22 ? name.slice(0, 21) + "…" : name;
  }
  return { element: picture, draw, look };
}
