namespace WebEtcd.Logic.Diffs;

/// <summary>A comparison needs many times the memory of its values. So the pages of a process compare large values one after the other.</summary>
internal static class LargeComparisons
{
    private const int MaxSmallLength = 64 * 1024;

    private static readonly Lock Turn = new();

    /// <param name="length">The bytes or characters of all compared values.</param>
    public static T InTurn<T>(int length, Func<T> compare)
    {
        if (length <= MaxSmallLength)
        {
            return compare();
        }

        lock (Turn)
        {
            return compare();
        }
    }
}
