"""Random regions under random schedules of their jobs: serializable ones give the result of some serial order."""

import itertools
import random
import unittest
import zlib
from collections import Counter

from harness import LONG, SEED, start_thalweg
from regions import Run, cancel, deploy, parallel, region, task

VARIABLES = "vwxyz"
START = dict.fromkeys(VARIABLES, 0)
CASES = 300 if LONG else 6


def results(step, values):
    """What a step writes depends on all that it reads, and no two steps commute."""
    name, reads, writes = step
    return {target: zlib.crc32(repr((name, target, [values[read] for read in reads])).encode()) for target in writes}


def serial_outcomes(transactions):
    """For each order: the final variables, and what each step wrote."""
    for order in itertools.permutations(transactions):
        values, written = dict(START), {}
        for step in itertools.chain(*order):
            written[step[0]] = results(step, values)
            values |= written[step[0]]
        yield values, written


class History:
    """Two to four regions side by side, some of which contain another or cancel themselves, and a task outside."""

    def __init__(self, thalweg, seed, choose_settings):
        self.random = random.Random(seed)
        self.steps, self.committing, branches = {}, [], []
        for number in range(self.random.randint(2, 4)):
            steps = [self.step(f"s{number}_{place}") for place in range(self.random.randint(2, 3))]
            blocks = [task(name, ",".join(reads), ",".join(writes), undo=True) for name, reads, writes in steps]
            if self.random.random() < 0.3:
                blocks[1:] = [region(f"inner{number}", *blocks[1:], **choose_settings(self.random))]
            if self.random.random() < 0.2:
                blocks.append(cancel())
            else:
                self.committing.append(steps)
            branches.append(region(f"r{number}", *blocks, canceled=[], **choose_settings(self.random)))
        name, reads, writes = outside = self.step("outside")
        self.committing.append([outside])
        branches.insert(self.random.randint(0, len(branches)), task(name, ",".join(reads), ",".join(writes)))
        self.run = Run(thalweg, deploy(thalweg, parallel(*branches)), START)
        self.written = {}
        self.effects = Counter()

    def step(self, name):
        self.steps[name] = (name, self.random.sample(VARIABLES, self.random.randint(1, 2)), self.random.sample(VARIABLES, 1))
        return self.steps[name]

    def play(self):
        """A worker reads when it takes its job and writes when it completes it, with any other work in between."""
        read = {}
        while jobs := self.run.open_jobs():
            job = self.random.choice(sorted(jobs, key=lambda job: job["elementId"]))
            name, key = job["elementId"], job["jobKey"]
            if name.startswith("undo_"):
                self.effects[name.removeprefix("undo_")] -= 1
                self.run.answer(key, "completion", {})
            elif key not in read:
                read[key] = self.run.take(name)
            else:
                self.effects[name] += 1
                self.written[name] = results(self.steps[name], read[key])
                self.run.answer(key, "completion", {"variables": self.written[name]})
        return self

    def is_serializable(self):
        final = self.run.variables()
        return any(
            values == final and written.items() <= self.written.items()
            for values, written in serial_outcomes(self.committing)
        )


def strict(generator):
    isolation = generator.choice(["serializable", "serializable", "exclusive"])
    return {"isolation": isolation, "locking": "upfront" if generator.random() < 0.25 else "incremental", "retry": 100}


def mixed(generator):
    isolation = generator.choice(["none", "readCommitted", "snapshot", "serializable", "exclusive"])
    readers = generator.choice(["wait", "preimage"])
    return strict(generator) | {"isolation": isolation, "readers": readers}


class Histories(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.thalweg = start_thalweg(cls.addClassCleanup, runner=False)

    def play(self, seed, settings):
        """Whatever the isolation: it ends, and each step is in effect once if its region commits, and else not."""
        history = History(self.thalweg, seed, settings).play()
        self.assertEqual((history.run.state(), history.run.locks()), ("COMPLETED", []), f"seed {seed}")
        in_effect = {name: count for name, count in history.effects.items() if count}
        self.assertEqual(in_effect, {step[0]: 1 for step in itertools.chain(*history.committing)}, f"seed {seed}")
        return history

    def test_serializable_regions_give_the_result_of_some_serial_order(self):
        """E5, E26, E27."""
        deadlocks = 0
        for number in range(max(CASES, 100)):
            if number >= CASES and deadlocks:
                break
            seed = SEED * 1000 + number
            history = self.play(seed, strict)
            self.assertTrue(history.is_serializable(), f"seed {seed}")
            deadlocks += sum(item["attempt"] - 1 for item in history.run.regions())
        self.assertGreater(deadlocks, 0)

    def test_the_check_finds_the_anomalies_of_regions_without_isolation(self):
        self.assertFalse(all(self.play(seed, lambda _: {}).is_serializable() for seed in range(10)))

    def test_any_mix_of_modes_ends_and_is_atomic(self):
        for seed in range(SEED * 1000, SEED * 1000 + CASES // 2):
            self.play(seed, mixed)
