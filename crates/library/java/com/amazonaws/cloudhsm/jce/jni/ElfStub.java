package com.amazonaws.cloudhsm.jce.jni;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/** Builds a shared object that has no code and one dependency. Constants are named as in elf.h. */
final class ElfStub {
    private static final byte ELFCLASS64 = 2;
    private static final byte ELFDATA2LSB = 1;
    private static final byte EV_CURRENT = 1;
    private static final short ET_DYN = 3;
    private static final short EM_X86_64 = 62;
    private static final short EM_AARCH64 = 183;
    private static final int PT_LOAD = 1;
    private static final int PT_DYNAMIC = 2;
    private static final int PT_GNU_STACK = 0x6474e551;
    private static final int PF_W = 2;
    private static final int PF_R = 4;
    private static final int DT_NULL = 0;
    private static final int DT_NEEDED = 1;
    private static final int DT_HASH = 4;
    private static final int DT_STRTAB = 5;
    private static final int DT_SYMTAB = 6;
    private static final int DT_STRSZ = 10;
    private static final int DT_SYMENT = 11;

    private static final int EI_NIDENT = 16;
    private static final short EHDR_SIZE = 64;
    private static final short PHDR_SIZE = 56;
    private static final short SHDR_SIZE = 64;
    private static final int DYN_SIZE = 16;
    private static final int SYM_SIZE = 24;
    private static final int MAX_PAGE_SIZE = 0x10000;
    private static final short SEGMENTS = 3;

    // File offsets of the dynamic section (seven entries), the symbol table (the null symbol), the
    // hash table (four words) and the string table.
    private static final int DYNAMIC = EHDR_SIZE + SEGMENTS * PHDR_SIZE;
    private static final int SYMBOLS = DYNAMIC + 7 * DYN_SIZE;
    private static final int HASHES = SYMBOLS + SYM_SIZE;
    private static final int STRINGS = HASHES + 4 * Integer.BYTES;

    private ElfStub() {}

    /** Returns the contents of a shared object whose only dependency is the given library. */
    static byte[] withDependency(String library) {
        byte[] strings = ("\0" + library + "\0").getBytes(StandardCharsets.UTF_8);
        short machine = System.getProperty("os.arch").equals("aarch64") ? EM_AARCH64 : EM_X86_64;
        ByteBuffer file =
                ByteBuffer.allocate(STRINGS + strings.length).order(ByteOrder.LITTLE_ENDIAN);
        file.put(new byte[] {0x7f, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB, EV_CURRENT});
        file.position(EI_NIDENT);
        file.putShort(ET_DYN).putShort(machine).putInt(EV_CURRENT);
        // No entry point, section headers or flags. The program headers follow the ELF header.
        file.putLong(0).putLong(EHDR_SIZE).putLong(0).putInt(0);
        file.putShort(EHDR_SIZE).putShort(PHDR_SIZE).putShort(SEGMENTS).putShort(SHDR_SIZE).putInt(
                0);
        segment(file, PT_LOAD, 0, file.capacity(), MAX_PAGE_SIZE);
        segment(file, PT_DYNAMIC, DYNAMIC, SYMBOLS - DYNAMIC, Long.BYTES);
        segment(file, PT_GNU_STACK, 0, 0, 16);
        // The library's name starts at offset 1 of the string table.
        file.asLongBuffer().put(new long[] {DT_NEEDED, 1, DT_STRTAB, STRINGS, DT_SYMTAB, SYMBOLS,
                DT_HASH, HASHES, DT_STRSZ, strings.length, DT_SYMENT, SYM_SIZE, DT_NULL, 0});
        // One bucket and one chain, both empty.
        file.putInt(HASHES, 1).putInt(HASHES + Integer.BYTES, 1).position(STRINGS);
        return file.put(strings).array();
    }

    private static void segment(ByteBuffer file, int type, long start, long length, long align) {
        file.putInt(type).putInt(PF_R | PF_W);
        file.putLong(start).putLong(start).putLong(start).putLong(length).putLong(length);
        file.putLong(align);
    }
}
