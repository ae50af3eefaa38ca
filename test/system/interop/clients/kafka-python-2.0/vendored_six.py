"""Replaces the copy of six in kafka-python 2.0.2, whose import hook Python 3.12 and later ignore. Import it first."""

import sys

import six

sys.modules["kafka.vendor.six"] = six
sys.modules["kafka.vendor.six.moves"] = six.moves
