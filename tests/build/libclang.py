"""The part of libclang's C API (clang-c/Index.h) that released_api.py needs. It comes with the clang-19 package."""

import ctypes
import functools
from ctypes import byref, c_char_p, c_int, c_uint, c_ulong, c_void_p

LIBRARY = ctypes.CDLL("libclang-19.so.19")
MAIN_FILE = "uses.cpp"
SKIP_FUNCTION_BODIES = 0x40
SEVERITY_ERROR = 3
ACCESS_PRIVATE = 3
NOT_AVAILABLE = 2  # deleted
VISIT_CONTINUE = 1


class String(ctypes.Structure):
    _fields_ = [("data", c_void_p), ("flags", c_uint)]


class Type(ctypes.Structure):
    _fields_ = [("kind", c_int), ("data", c_void_p * 2)]


class Location(ctypes.Structure):
    _fields_ = [("data", c_void_p * 2), ("offset", c_uint)]


class UnsavedFile(ctypes.Structure):
    _fields_ = [("name", c_char_p), ("contents", c_char_p), ("length", c_ulong)]


class Handle(c_void_p):
    """A pointer that ctypes does not convert to an int."""


def call(name, result, *arguments):
    function = getattr(LIBRARY, "clang_" + name)
    function.restype = result
    value = function(*arguments)
    return (call("getCString", c_char_p, value) or b"").decode() if result is String else value


def file_and_line(location):
    file, line = Handle(), c_uint()
    call("getExpansionLocation", None, location, byref(file), byref(line), None, None)
    return call("getFileName", String, file), line.value


class Cursor(ctypes.Structure):
    _fields_ = [("kind_number", c_int), ("extra", c_int), ("data", c_void_p * 3)]

    @functools.cached_property
    def kind(self):
        return call("getCursorKindSpelling", String, self.kind_number)

    @functools.cached_property
    def name(self):
        return call("getCursorSpelling", String, self)

    def file(self):
        return file_and_line(call("getCursorLocation", Location, self))[0]

    def children(self):
        found = []

        @ctypes.CFUNCTYPE(c_int, Cursor, Cursor, c_void_p)
        def visit(child, _parent, _data):
            found.append(Cursor.from_buffer_copy(child))
            return VISIT_CONTINUE

        call("visitChildren", c_uint, self, visit, None)
        return found

    def owner(self):
        """`Outer::` for a member of Outer, and nothing for a member of a namespace."""
        parent = call("getCursorSemanticParent", Cursor, self)
        is_class = parent.kind in ("StructDecl", "ClassDecl", "ClassTemplate")
        return f"{parent.owner()}{parent.name}::" if is_class else ""

    def type(self):
        return call("getTypeSpelling", String, call("getCursorType", Type, self))

    def aliased(self):
        """The declaration of the type that this alias names."""
        return call("getTypeDeclaration", Cursor, call("getCanonicalType", Type, call("getCursorType", Type, self)))

    def result_type(self):
        return call("getTypeSpelling", String, call("getCursorResultType", Type, self))

    def parameters(self):
        return [call("Cursor_getArgument", Cursor, self, i) for i in range(call("Cursor_getNumArguments", c_int, self))]

    def has_default(self):
        return not call("Cursor_isNull", c_int, call("Cursor_getVarDeclInitializer", Cursor, self))

    def is_static(self):
        return call("CXXMethod_isStatic", c_uint, self)

    def is_const(self):
        return call("CXXMethod_isConst", c_uint, self)

    def is_public(self):
        """Protected members count, because derived classes use them."""
        private = call("getCXXAccessSpecifier", c_int, self) == ACCESS_PRIVATE
        return not private and call("getCursorAvailability", c_int, self) != NOT_AVAILABLE


class Unit:
    """A translation unit, parsed without its function bodies."""

    def __init__(self, source, flags):
        index = call("createIndex", Handle, 0, 0)
        file = UnsavedFile(MAIN_FILE.encode(), source.encode(), len(source.encode()))
        array = (c_char_p * len(flags))(*(flag.encode() for flag in flags))
        arguments = (index, file.name, array, len(flags), byref(file), 1, SKIP_FUNCTION_BODIES)
        self.handle = call("parseTranslationUnit", Handle, *arguments)
        assert self.handle, "libclang cannot parse the source"

    def root(self):
        return call("getTranslationUnitCursor", Cursor, self.handle)

    def errors(self):
        """Yields the line in the source, or 0 in a header, and the message of each error."""
        for i in range(call("getNumDiagnostics", c_uint, self.handle)):
            diagnostic = call("getDiagnostic", Handle, self.handle, i)
            if call("getDiagnosticSeverity", c_int, diagnostic) >= SEVERITY_ERROR:
                file, line = file_and_line(call("getDiagnosticLocation", Location, diagnostic))
                message = call("getDiagnosticSpelling", String, diagnostic)
                yield (line, message) if file == MAIN_FILE else (0, f"{file}:{line}: {message}")
