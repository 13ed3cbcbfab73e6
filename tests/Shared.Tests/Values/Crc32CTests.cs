using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Tests.Values;

public sealed class Crc32CTests
{
    [Fact]
    public void The_checksum_is_the_standard_one() => Assert.Equal(0xE3069283, Crc32C.Compute("123456789"u8));

    [Fact]
    public void The_checksum_of_long_data_equals_the_one_computed_byte_by_byte()
    {
        byte[] bytes = new byte[5_000];
        new Random(1).NextBytes(bytes);
        const uint Seed = 0x1234_5678;
        uint expected = Seed;
        for (int length = 1; length <= bytes.Length; length++)
        {
            expected = Crc32C.Compute([bytes[length - 1]], expected);
            Assert.Equal(expected, Crc32C.Compute(bytes.AsSpan(0, length), Seed));
        }
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(0, 9)]
    [InlineData(9, 0)]
    [InlineData(5, 1)]
    [InlineData(100, 255)]
    [InlineData(100, 256)]
    [InlineData(88, 10_240)]
    [InlineData(3, 65_536)]
    [InlineData(70, 1_500_001)]
    [InlineData(1, 17_000_003)]
    public void Checksums_are_joined_and_taken_apart_without_their_bytes(int firstLength, int secondLength)
    {
        byte[] bytes = new byte[firstLength + secondLength];
        new Random(secondLength).NextBytes(bytes);
        (uint whole, uint first, uint second) = (Crc32C.Compute(bytes), Crc32C.Compute(bytes.AsSpan(..firstLength)), Crc32C.Compute(bytes.AsSpan(firstLength..)));

        Assert.Equal(whole, Crc32C.Join(first, second, secondLength));
        Assert.Equal(second, Crc32C.RemovePrefix(whole, first, secondLength));
    }
}
