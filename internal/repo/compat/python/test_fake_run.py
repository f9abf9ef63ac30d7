"""Unit tests that were written for the client of 6b16a115. Each calls its job twice with one FakeRun."""

import unittest

import solotick


def remind(run, errors, sent):
    def send(user, _):
        if errors:
            raise errors.pop()
        sent.append(user)

    return run.items(lambda after: ([user for user in "abc" if user > after], False), str, send)


class CallsJobAgain(unittest.TestCase):
    def test_continues_after_wait(self):
        errors, sent = [solotick.RetryAfter(20)], []
        with solotick.FakeRun() as run:
            self.assertFalse(remind(run, errors, sent))
            self.assertTrue(remind(run, errors, sent))
        self.assertEqual((sent, run.retry_after, run.committed), (["a", "b", "c"], 20, True))

    def test_continues_after_error(self):
        errors, sent = [OSError("status 503")], []
        with solotick.FakeRun() as run:
            self.assertRaises(OSError, remind, run, errors, sent)
            self.assertTrue(remind(run, errors, sent))
        self.assertEqual((sent, run.committed), (["a", "b", "c"], True))
