using WebEtcd.Raft.Tests.Worlds;

namespace WebEtcd.Raft.Tests.OtherCores;

/// <summary>
/// Runs the same random worlds on two cores. A world's inputs depend only on its seed and on earlier outputs,
/// so both cores get the same inputs up to their first difference.
/// </summary>
internal static class Differential
{
    private const int ContextLines = 40;

    /// <summary>Returns the lines of the world's transcript, or else one line with their hash.</summary>
    public static string[] Record(int seed, bool keepsLines)
    {
        var transcript = new Transcript(keepsLines);
        var world = new RandomWorld(seed, transcript) { CorruptsMessages = seed % 5 == 0 };
        try
        {
            world.Run();
            transcript.Add("end");
        }
        catch (Exception error) when (error is RaftInvariantException or FormatException)
        {
            transcript.Add(string.Intern(error.GetType().Name));
        }

        return transcript.Lines?.ToArray() ?? [$"{transcript.Hash}"];
    }

    /// <summary>Describes the first difference between two bindings of <see cref="Record"/>, or returns null.</summary>
    public static string? FindDifference(Func<int, bool, string[]> earlier, Func<int, bool, string[]> current, IEnumerable<int> seeds)
    {
        foreach (int seed in seeds.Where(seed => earlier(seed, false)[0] != current(seed, false)[0]))
        {
            string[] expected = earlier(seed, true);
            string[] actual = current(seed, true);
            int same = expected.AsSpan().CommonPrefixLength(actual);
            return $"""
                {RandomWorldTests.SeedsVariable}={seed}-{seed} differs after:
                {string.Join('\n', expected.Take(same).TakeLast(ContextLines))}
                earlier core: {expected[same]}
                current core: {actual[same]}
                """;
        }

        return null;
    }
}
