using WebEtcd.Fuzz.Tests.Engine;

namespace WebEtcd.Fuzz.Tests;

public sealed class EngineTests
{
    [Fact]
    public void Every_byte_survives_a_line_of_the_saved_inputs()
    {
        byte[] input = [.. Enumerable.Range(0, 256).Select(value => (byte)value), .. "%41%u0041 "u8];
        string line = SavedInputs.Format(input);
        Assert.Matches(@"^[ -~]*[!-~]\z", line);
        Assert.Equal(input, SavedInputs.Parse(line));
    }

    [Fact]
    public void Minimized_inputs_reach_all_edges_with_no_spare_byte()
    {
        // Here, each byte other than 0 is an edge.
        List<byte[]> selected = Minimizer.Select([[1], [0, 1, 0, 0, 2, 0], [2, 3, 0], [0]], input => [.. input.Where(value => value > 0)]);
        Assert.Equal<byte>([1, 2, 3], selected.SelectMany(input => input).Order());
    }

    [Fact]
    public void Only_the_named_refusal_is_no_bug()
    {
        Assert.True(Target.Accepts<InvalidDataException>(() => { }));
        Assert.False(Target.Accepts<InvalidDataException>(() => throw new InvalidDataException()));
        Assert.Throws<FormatException>(() => Target.Accepts<InvalidDataException>(() => throw new FormatException()));
    }

    [Fact]
    public void A_refusal_after_a_large_allocation_is_a_bug() =>
        Assert.Throws<Xunit.Sdk.TrueException>(() => Target.Accepts<InvalidDataException>(
            () => throw new InvalidDataException($"{GC.AllocateUninitializedArray<byte>(65 << 20).Length}")));
}
