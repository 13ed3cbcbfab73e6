using Xunit.Sdk;

namespace WebEtcd.Raft.Tests;

/// <summary>Generates and checks the cases of one test. A theory row for each would cost more than the case itself.</summary>
internal static class Cases
{
    public static readonly bool[] Both = [false, true];

    /// <summary>Every sequence of this length.</summary>
    public static IEnumerable<string> Words(string letters, int length) =>
        length == 0 ? [""] : Words(letters, length - 1).SelectMany(word => letters.Select(letter => word + letter));

    /// <summary>Fails with the text of the first wrong case.</summary>
    public static void Check<T>(IEnumerable<T> cases, Action<T> check)
    {
        int count = 0;
        foreach (T item in cases)
        {
            count++;
            try
            {
                check(item);
            }
            catch (Exception error)
            {
                throw new XunitException($"in the case {item}", error);
            }
        }

        Assert.NotEqual(0, count);
    }
}

/// <summary>Comparisons for hot loops. Those of xUnit use reflection.</summary>
internal static class Expect
{
    private static readonly EqualityComparer<Entry> ByPosition =
        EqualityComparer<Entry>.Create((one, other) => one!.Term == other!.Term && one.Index == other.Index);

    public static void Equal<T>(T expected, T found)
    {
        if (!EqualityComparer<T>.Default.Equals(expected, found))
        {
            Assert.Fail($"expected {expected}\n   found {found}");
        }
    }

    public static void Sequence<T>(IEnumerable<T> expected, IEnumerable<T> found)
    {
        if (!expected.SequenceEqual(found))
        {
            Assert.Fail($"expected [{string.Join("; ", expected)}]\n   found [{string.Join("; ", found)}]");
        }
    }

    public static void Log(IEnumerable<Entry> expected, IEnumerable<Entry> found)
    {
        if (!expected.SequenceEqual(found, ByPosition))
        {
            Sequence(expected.Select(entry => (entry.Term, entry.Index)), found.Select(entry => (entry.Term, entry.Index)));
        }
    }

    public static void Messages(IEnumerable<Message> expected, IEnumerable<Message> found) =>
        Sequence(expected.Select(MessageText.Of), found.Select(MessageText.Of));
}
