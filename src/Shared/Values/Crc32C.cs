using System.Numerics;
using System.Runtime.InteropServices;

namespace WebEtcd.Shared.Values;

/// <summary>CRC-32C (Castagnoli), with the processor's instruction if available.</summary>
public static class Crc32C
{
    /// <summary>From this length on, three parts at a time are faster, although their checksums must be joined.</summary>
    private const int MinBytesForThreeParts = 1536;

    /// <summary>Computes a checksum. To continue a checksum, pass the previous result as <paramref name="seed"/>.</summary>
    public static uint Compute(ReadOnlySpan<byte> data, uint seed = 0)
    {
        if (data.Length >= MinBytesForThreeParts)
        {
            int partBytes = data.Length / (3 * sizeof(ulong)) * sizeof(ulong);
            seed = ComputeThreeParts(data, partBytes, seed);
            data = data[(3 * partBytes)..];
        }

        uint crc = ~seed;
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(data);
        foreach (ulong word in words)
        {
            crc = BitOperations.Crc32C(crc, word);
        }

        foreach (byte b in data[(words.Length * sizeof(ulong))..])
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return ~crc;
    }

    /// <summary>Returns the checksum of two byte sequences, one after the other, from the checksum of each.</summary>
    public static uint Join(uint first, uint second, int secondLength) => Shift(first, secondLength) ^ second;

    /// <summary>The inverse of <see cref="Join"/>: returns the checksum of the second sequence from that of the whole and that of the first.</summary>
    public static uint RemovePrefix(uint whole, uint first, int secondLength) => Shift(first, secondLength) ^ whole;

    /// <summary>The processor's instruction takes three cycles, but can start in each cycle if it does not depend on the previous result.</summary>
    private static uint ComputeThreeParts(ReadOnlySpan<byte> data, int partBytes, uint seed)
    {
        ReadOnlySpan<ulong> first = MemoryMarshal.Cast<byte, ulong>(data[..partBytes]);
        ReadOnlySpan<ulong> second = MemoryMarshal.Cast<byte, ulong>(data[partBytes..])[..first.Length];
        ReadOnlySpan<ulong> third = MemoryMarshal.Cast<byte, ulong>(data[(2 * partBytes)..])[..first.Length];
        (uint ofFirst, uint ofSecond, uint ofThird) = (~seed, ~0u, ~0u);
        for (int i = 0; i < first.Length; i++)
        {
            ofFirst = BitOperations.Crc32C(ofFirst, first[i]);
            ofSecond = BitOperations.Crc32C(ofSecond, second[i]);
            ofThird = BitOperations.Crc32C(ofThird, third[i]);
        }

        return Join(Join(~ofFirst, ~ofSecond, partBytes), ~ofThird, partBytes);
    }

    /// <summary>Multiplies by x to the power of 8 * <paramref name="bytes"/>, which is the effect of that many further bytes on a checksum.</summary>
    private static uint Shift(uint checksum, int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        for (int table = 0; bytes != 0; table += Powers.TableLength, bytes >>= 8)
        {
            checksum = Multiply(checksum, Powers.Tables[table + (bytes & 0xFF)]);
        }

        return checksum;
    }

    /// <summary>Multiplies two polynomials modulo that of CRC-32C. The highest bit is the coefficient of x to the power of 0.</summary>
    private static uint Multiply(uint left, uint right)
    {
        ulong product = 0;
        for (uint rest = right; rest != 0; rest &= rest - 1)
        {
            product ^= (ulong)left << (BitOperations.TrailingZeroCount(rest) + 1);
        }

        // The lower half has the powers from 32 on. A step of the checksum reduces them.
        return BitOperations.Crc32C(0, (uint)product) ^ (uint)(product >> 32);
    }

    private static class Powers
    {
        public const int TableLength = 256;
        private const uint One = 1u << 31;

        /// <summary>One table for each byte of a length: the factors that shift by 0 to 255 times its weight.</summary>
        public static readonly uint[] Tables = CreateTables();

        private static uint[] CreateTables()
        {
            uint[] tables = new uint[sizeof(int) * TableLength];
            uint step = One >> 8;
            for (int table = 0; table < tables.Length; table += TableLength)
            {
                uint power = One;
                for (int i = 0; i < TableLength; i++)
                {
                    tables[table + i] = power;
                    power = Multiply(power, step);
                }

                step = power;
            }

            return tables;
        }
    }
}
