using Google.Protobuf;
using WebEtcd.StateMachine.Lease;

namespace WebEtcd.StateMachine.Tests.Mvcc;

/// <summary>A revocation deletes keys in this order, so it must be the same in all releases.</summary>
public sealed class PrefixSortTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public void Keys_that_share_prefixes_or_end_with_zeros_are_in_byte_order()
    {
        byte[] alphabet = [0, 0, 0, 1, 0x80, 0xFF];
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            List<byte[]> names = [new byte[seed % 20]];
            while (names.Count < 3 * seed)
            {
                names.Add([.. names[random.Next(names.Count)], .. random.GetItems(alphabet, random.Next(2 + (seed % 30)))]);
            }

            ByteString[] keys = [.. names.Select(name => ByteString.CopyFrom(name))];
            random.Shuffle(keys);
            keys = [.. keys.Distinct()];
            LeasedKeys.Sort(keys);
            IEnumerable<string> expected = names.Select(name => Convert.ToHexString(name)).Distinct().Order(StringComparer.Ordinal);
            Assert.True(expected.SequenceEqual(keys.Select(key => Convert.ToHexString(key.Span))), $"seed {seed}");
        }
    }
}
