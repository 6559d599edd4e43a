"""Templates that do not load, and one that a message makes too large. Argument: the program `drom`."""

from amqp_peer.case import PeerCase, main, route
from doctor import sending


class Templates(PeerCase):
    def test_mistakes_are_found_at_load_time(self):
        self.refused("no template file", sending("mustache:a.txt"))
        for expected, text in [("line 2: Unclosed section", b"a\n{{#b}}"), ("line 3: Unclosed tag", b"\r\n\r\n{{b"),
                               ("Unclosed section", b"{{#a}}{{^b}}{{/c}}{{/a}}"),
                               ("not UTF-8", b"\xfc"),
                               ("includes itself", b"{{#b}}{{>./a}}{{/b}}"), ("c.txt: it is missing", b"{{>c}}")]:
            (self.folder / "a.txt").write_bytes(text)
            self.refused(expected, sending("mustache:a.txt"))

    def test_only_a_tag_that_stands_alone_takes_its_line(self):
        (self.folder / "p.txt").write_text("P")
        (self.folder / "a.txt").write_bytes(b" {{! note }}\r\n{{#no}}\r\n{{/no}}\r\n\r\n{{>p}} {{>p}}\r\n")
        self.start(route("platform-http:/a", {"to": "mustache:a.txt"}))
        self.assertEqual(self.post("/a")[1], "\r\nP P\r\n")

    def test_a_partial_that_stands_alone_is_indented_but_its_values_are_not(self):
        (self.folder / "a.txt").write_text("order:\n  {{>lines}}\n- {{>note}}")
        (self.folder / "lines.txt").write_text("{{#body}}\nline: {{.}}\n\t{{>note}}\n{{/body}}\n")
        (self.folder / "note.txt").write_text("x\ny\n")
        self.start(route("platform-http:/a", {"to": "mustache:a.txt"}))
        self.assertEqual(self.post("/a", '["1\\n2"]')[1], "order:\n  line: 1\n2\n  \tx\n  \ty\n- x\ny\n")

    def test_nested_sections_are_bounded(self):
        (self.folder / "a.txt").write_text("\ufeff{{#body}}{{#body}}{{{.}}}{{/body}}{{/body}}")
        self.start(route("platform-http:/a", {"to": "mustache:a.txt"}))
        self.assertEqual(self.post("/a", "[1, 2]"), (200, "1212"))
        self.assertNotEqual(self.post("/a", '["' + "x" * 1_000_000 + '"' + ", 1" * 100 + "]")[0], 200)
        self.until_logged("more than 64 MB")


if __name__ == "__main__":
    main()
