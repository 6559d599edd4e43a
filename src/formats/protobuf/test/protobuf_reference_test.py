"""What drom reads and writes again is the same message to Google's library. Argument: the program. DROM_SEED gives other data."""
import importlib
import json
import random
import struct
import unittest
from pathlib import Path

from conversions import JSON, SEED, Conversions, convert, restart_with
from service import free_port

HERE = Path(__file__).resolve().parent
PROGRAM = restart_with(HERE / "requirements.txt")
protoc = importlib.import_module("grpc_tools.protoc")
descriptor_pb2, message_factory = (importlib.import_module(f"google.protobuf.{name}") for name in ("descriptor_pb2", "message_factory"))

FILES = {"Parcel": "parcel.proto", "Letter": "editions.proto", "Crate": "legacy.proto", "Sender": "names.proto"}
PATHS = ["a", "display_name", "address_line_1", "a_b_c", "item.unit_count", "userName", "_x", "x_", "a__b", "a,b", "", "*", "line1_text"]


class Dice(random.Random):
    def scalar(self, field):
        def real(form):
            number = struct.unpack(form, self.randbytes(struct.calcsize(form)))[0]
            return self.choice([0.0, -0.0, 3.0, 0.1, 2.0 ** 60, 7.038531e-26, number if number - number == 0 else 1.0])
        bits = 64 if field.cpp_type in (field.CPPTYPE_INT64, field.CPPTYPE_UINT64) else 32
        least = 0 if field.cpp_type in (field.CPPTYPE_UINT32, field.CPPTYPE_UINT64) else -2 ** (bits - 1)
        choices = {field.TYPE_BOOL: [True, False], field.TYPE_STRING: ["", "7", "é\0😀", "@type", "NaN"],
                   field.TYPE_BYTES: [b"", b"tea", b"\xff"], field.TYPE_FLOAT: [real("f")], field.TYPE_DOUBLE: [real("d")],
                   field.TYPE_ENUM: [0, 1, 9]}
        return self.choice(choices.get(field.type, [0, 1, least, least + 2 ** bits - 1, least + self.getrandbits(bits)]))

    def known(self, message, depth):
        match message.DESCRIPTOR.name:
            case "Timestamp":
                message.FromNanoseconds(self.randrange(-62 * 10 ** 18, 253 * 10 ** 18))
            case "Duration":
                message.FromNanoseconds(self.choice([-1, 1]) * self.getrandbits(self.choice([20, 60])))
            case "FieldMask":
                message.paths.extend(self.sample(PATHS, self.randrange(3)))
            case "Value" if depth <= 0 or self.random() < 0.6:
                field = self.choice(message.DESCRIPTOR.fields[:4])
                setattr(message, field.name, 0 if field.enum_type else self.scalar(field))
            case "Value":
                self.fill(getattr(message, self.choice(["struct_value", "list_value"])), depth - 1)
            case "Any" if self.random() < 0.5:
                message.type_url, message.value = "example.org/billing.Paid", self.randbytes(3)
            case "Any":
                name = self.choice(["Duration", "FieldMask", "Int64Value"])
                inner = message_factory.GetMessageClass(message.DESCRIPTOR.file.pool.FindMessageTypeByName(f"google.protobuf.{name}"))
                message.Pack(self.fill(inner(), 1))
            case _:
                return False
        return True

    def fill(self, message, depth):
        message.SetInParent()
        if self.known(message, depth):
            return message
        for field in message.DESCRIPTOR.fields:
            if not field.is_required and (self.random() < 0.4 or (field.message_type and depth <= 0)):
                continue
            part = getattr(message, field.name)
            for _ in range(self.randrange(3) if field.is_repeated else 1):
                if field.message_type and field.message_type.GetOptions().map_entry:
                    key, value = field.message_type.fields
                    if value.message_type:
                        self.fill(part[self.scalar(key)], depth - 1)
                    else:
                        part[self.scalar(key)] = self.scalar(value)
                elif field.message_type:
                    self.fill(part.add() if field.is_repeated else part, depth - 1)
                elif field.is_repeated:
                    part.append(self.scalar(field))
                else:
                    setattr(message, field.name, self.scalar(field))
        for extension in message.DESCRIPTOR.file.pool.FindAllExtensions(message.DESCRIPTOR):
            message.Extensions[extension] = self.scalar(extension)
        return message


class Protobuf(Conversions):
    def setUp(self):
        """Each type is copied by today's descriptor set, through JSON, and by a gRPC service that reads its .proto file."""
        super().setUp()
        descriptors = self.folder / "post.desc"
        include = Path(protoc.__file__).with_name("_proto")
        self.assertEqual(protoc.main(["", f"-I{HERE}", f"-I{include}", "--include_imports", f"-o{descriptors}", *FILES.values()]), 0)
        self.types = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(descriptors.read_bytes()).file)
        (self.folder / "echo.proto").write_text(
            'syntax = "proto3";' + "".join(f'import "{file}";' for file in FILES.values())
            + "service Echo {" + "".join(f"rpc {name}(post.{name}) returns (post.{name});" for name in FILES) + "}")
        echo = f"grpc:127.0.0.1:{free_port()}/Echo?protoFile=echo.proto&importPaths={HERE}"
        routes = {}
        for name in FILES:
            own = {"protobuf": {"descriptorSet": "post.desc", "instanceClass": f"post.{name}"}}
            routes |= {f"copy{name}": convert(own, own), f"json{name}": convert(own, JSON, JSON, own), f"read{name}": convert(own, JSON),
                       f"write{name}": [{"marshal": own}],
                       f"grpc{name}": [{"to": f"{echo}&method={name}&synchronous=true&bodyFormat=protobuf"}]}
        self.serve(PROGRAM, routes, {"from": {"uri": echo + "&muteException=false", "steps": [{"removeHeader": {"name": "none"}}]}})
        self.service.until(lambda: not self.post("grpcSender", b"\x18\1").startswith(b"failed"), "the gRPC service")

    def test_messages_pass_through(self):
        dice = Dice(SEED)
        for name in FILES:
            kind = self.types[f"post.{name}"]
            for _ in range(120 if name == "Parcel" else 20):
                data = dice.fill(kind(), 3).SerializeToString(deterministic=True)
                for way in ("copy", "json", "grpc") if data else ():
                    back = kind.FromString(self.converted(way + name, data))
                    self.assertEqual(back.SerializeToString(deterministic=True), data,
                                     f"seed {SEED}, {way}: {kind.FromString(data)} became {back}")

    def test_trees(self):
        parcel, letter, crate, sender = (self.types[f"post.{name}"] for name in FILES)
        for message, part in (
                (parcel(changed={"paths": ["display_name", "address_line_1"]}), {"changed": "displayName,address_line_1"}),
                (parcel(changed={"paths": ["userName"]}), {"changed": {"paths": ["userName"]}}),
                (parcel(events=[{"type_url": "x/Paid", "value": b"\x08\5"}]), {"events": [{"@type": "x/Paid", "@bytes": "CAU="}]}),
                (letter(pages=0, packed=[1], expanded=[1, 0]), {"pages": 0, "note": "", "speed": None}),
                (crate(id=0, marks=[1, 2]), {"id": 0, "wood": "PINE", "depth": None}),
                (sender(codes=[1, 2]), {"user_name": "", "username": None})):
            name, data = message.DESCRIPTOR.name, message.SerializeToString()
            text = self.converted(f"read{name}", data)
            self.assertEqual({key: json.loads(text).get(key) for key in part}, part)
            self.assertEqual(type(message).FromString(self.converted(f"write{name}", text)), message)
        for way in ("copy", "grpc"):  # the same bytes: packed or not, and no field that was absent
            data = letter(pages=0, packed=[1, 2], expanded=[1, 0]).SerializeToString()
            self.assertEqual(self.converted(way + "Letter", data), data)
        for tree, said in (({"events": [{"@type": "x/Paid", "cents": 1}]}, b"'Paid' is not in the descriptor set"),
                           ({"extra": 2 ** 53 + 1}, b"more digits"), ({"@type": "post.Letter"}, b"expected post.Parcel")):
            self.assertIn(said, self.post("writeParcel", json.dumps(tree)))


if __name__ == "__main__":
    unittest.main()
