"""The type system and the messages of AMQP 1.0. Values keep their wire types, so that a mock can insist on them."""

import collections
import struct
import uuid

Described = collections.namedtuple("Described", "code value")
Symbol = type("Symbol", (str,), {})
Array = type("Array", (list,), {})
Float = type("Float", (float,), {})
UByte, UShort, UInt, ULong, Byte, Short, Int, Timestamp = (
    type(name, (int,), {}) for name in ["UByte", "UShort", "UInt", "ULong", "Byte", "Short", "Int", "Timestamp"]
)

NUMBERS = {
    0x50: (UByte, ">B"), 0x60: (UShort, ">H"), 0x52: (UInt, ">B"), 0x70: (UInt, ">I"), 0x53: (ULong, ">B"),
    0x80: (ULong, ">Q"), 0x51: (Byte, ">b"), 0x61: (Short, ">h"), 0x54: (Int, ">b"), 0x71: (Int, ">i"),
    0x55: (int, ">b"), 0x81: (int, ">q"), 0x72: (Float, ">f"), 0x82: (float, ">d"), 0x83: (Timestamp, ">q"),
    0x56: (bool, ">B"),
}  # fmt: skip
WIDEST = {kind: (bytes([code]), form) for code, (kind, form) in NUMBERS.items()}
CONSTANTS = {0x40: None, 0x41: True, 0x42: False, 0x43: UInt(0), 0x44: ULong(0)}


def sized(code, data):
    return struct.pack(">BI", code, len(data)) + data


def encode(value):
    kind = type(value)
    if value is None:
        return b"\x40"
    if kind is bool:  # Microsoft's JavaScript client reads the wider form as a number
        return b"\x41" if value else b"\x42"
    if kind in WIDEST:
        return WIDEST[kind][0] + struct.pack(WIDEST[kind][1], value)
    if kind is Described:
        small = isinstance(value.code, int) and value.code < 256
        return b"\0" + (bytes([0x53, value.code]) if small else encode(value.code)) + encode(value.value)
    if kind is uuid.UUID:
        return b"\x98" + value.bytes
    if kind is bytes:
        return sized(0xB0, value)
    if kind in (str, Symbol):
        return sized(0xB1 if kind is str else 0xB3, value.encode())
    items = [encode(one) for one in ([part for pair in value.items() for part in pair] if kind is dict else value)]
    count = struct.pack(">I", len(items))
    if kind is Array:
        return sized(0xF0, count + (items[0][:1] if items else b"\x40") + b"".join(one[1:] for one in items))
    return sized(0xD1 if kind is dict else 0xD0, count + b"".join(items))


def decode(data, at=0, code=None):
    """The value at this offset, and the offset after it."""
    if code is None:
        code, at = data[at], at + 1
    if code in CONSTANTS:
        return CONSTANTS[code], at
    if code in NUMBERS:
        kind, form = NUMBERS[code]
        return kind(struct.unpack_from(form, data, at)[0]), at + struct.calcsize(form)
    if code == 0:
        descriptor, at = decode(data, at)
        value, at = decode(data, at)
        return Described(descriptor, value), at
    if code == 0x45:
        return [], at
    if code == 0x98:
        return uuid.UUID(bytes=data[at : at + 16]), at + 16
    width = 4 if code & 0x10 else 1
    end = at + width + int.from_bytes(data[at : at + width])
    at, code = at + width, code & ~0x10
    assert end <= len(data), "a value is cut off"
    if code == 0xA0:
        return data[at:end], end
    if code in (0xA1, 0xA3):
        return (str if code == 0xA1 else Symbol)(data[at:end].decode()), end
    assert code in (0xC0, 0xC1, 0xE0), f"unknown type {code:#x}"
    count, at = int.from_bytes(data[at : at + width]), at + width
    items, element = [], None
    if code == 0xE0:
        items, element, at = Array(), data[at], at + 1
    for _ in range(count):
        item, at = decode(data, at, element)
        items.append(item)
    assert at == end, "the size of a compound value is wrong"
    return dict(zip(items[::2], items[1::2], strict=True)) if code == 0xC1 else items, end


def padded(fields):
    """Trailing nulls of a composite type can be left out."""
    return fields + [None] * (14 - len(fields))


def error(condition, text=""):
    return Described(0x1D, [Symbol(condition), text, None])


class Message:
    PROPERTIES = (
        "id", "user", "to", "subject", "reply_to", "correlation_id", "content_type", "content_encoding", "expires",
        "created", "group", "group_sequence", "reply_group",
    )  # fmt: skip

    def __init__(self, body=None, **fields):
        """Bytes become a data section, all else a value."""
        self.durable = self.priority = self.ttl = None
        self.deliveries = 0
        self.annotations, self.application = {}, {}
        self.sections = [Described(0x75 if type(body) is bytes else 0x77, body)]
        vars(self).update(dict.fromkeys(self.PROPERTIES), **fields)

    @property
    def body(self):
        return self.sections[0].value

    @property
    def text(self):
        return self.body.decode() if type(self.body) is bytes else self.body

    @classmethod
    def parse(cls, data):
        out, at = cls(sections=[]), 0
        while at < len(data):
            section, at = decode(data, at)
            if section.code == 0x70:
                out.durable, out.priority, out.ttl = padded(section.value)[:3]
            elif section.code == 0x72:
                out.annotations = section.value
            elif section.code == 0x73:
                vars(out).update(zip(cls.PROPERTIES, section.value, strict=False))
            elif section.code == 0x74:
                out.application = section.value
            elif section.code in (0x75, 0x76, 0x77):
                out.sections.append(section)
        return out

    def encoded(self):
        parts = [
            Described(0x70, [self.durable, self.priority, self.ttl, None, UInt(self.deliveries)]),
            Described(0x72, {Symbol(name): value for name, value in self.annotations.items()}),
            Described(0x73, [getattr(self, name) for name in self.PROPERTIES]),
            Described(0x74, self.application),
        ]
        # A section that is plain bytes goes out as it is, to make a broken message.
        parts = [one for one in parts if one.value] + self.sections
        return b"".join(one if type(one) is bytes else encode(one) for one in parts)
