namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Sorts the records of a compaction or a hash. Millions of them take half a second, which would delay the writes of clients on a small machine.</summary>
internal static class PacedSort
{
    private const int ComparisonsPerPiece = 16 * 1024;

    /// <param name="pause">See <see cref="IRevisionStore.CreatePace"/>.</param>
    public static void Sort<T>(Span<T> items, Action? pause)
        where T : IComparable<T>
    {
        long comparisons = 0;
        items.Sort((left, right) =>
        {
            if (++comparisons % ComparisonsPerPiece == 0)
            {
                pause?.Invoke();
            }

            return left.CompareTo(right);
        });
    }
}
