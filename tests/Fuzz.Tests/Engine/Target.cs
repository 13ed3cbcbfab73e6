using System.Text;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>A parser under test.</summary>
/// <param name="Run">Returns for every input that the parser accepts or refuses in its documented way, and throws for a bug.</param>
/// <param name="Seeds">Valid inputs to start from, and the inputs of fixed bugs.</param>
internal sealed record Target(string Name, Action<byte[]> Run, Func<IEnumerable<byte[]>> Seeds)
{
    /// <summary>Parts of the full names of the types whose string literals the fuzzer inserts into inputs.</summary>
    public string[] WordsOf { get; init; } = [];

    /// <summary>Its part of the time of a campaign.</summary>
    public int Weight { get; init; } = 1;

    public static IEnumerable<byte[]> Texts(params string[] texts) => texts.Select(Encoding.UTF8.GetBytes);

    /// <summary>Runs a parser that refuses an input with <typeparamref name="TRefusal"/>. Returns whether it has accepted the input.</summary>
    public static bool Accepts<TRefusal>(Action parse)
        where TRefusal : Exception
    {
        try
        {
            Allocation.Limit(parse);
            return true;
        }
        catch (TRefusal)
        {
            return false;
        }
    }
}

/// <summary>Fails a call that allocates more than a node with the smallest memory limit has for large work.</summary>
internal static class Allocation
{
    private const long MaxBytes = 64 << 20;

    public static void Limit(Action call)
    {
        long start = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            call();
        }
        finally
        {
            long bytes = GC.GetAllocatedBytesForCurrentThread() - start;
            Assert.True(bytes <= MaxBytes, $"One call has allocated {bytes >> 20} MiB.");
        }
    }
}
