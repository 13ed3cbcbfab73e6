using System.Runtime.CompilerServices;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Backups.Verdicts;

/// <summary>Repeats a failed read of a file, in a backup location that does not do so by itself.</summary>
internal static class RepeatedRead
{
    public const int MaxAttempts = 3;

    /// <summary>Each attempt begins at the start of the file, and skips the items that the caller already has.</summary>
    /// <param name="bytesOf">Returns the content of an item, by which the skipped items are compared.</param>
    /// <exception cref="IOException">The file no longer begins with the items that the caller has.</exception>
    public static async IAsyncEnumerable<T> ReadAsync<T>(
        Func<IAsyncEnumerable<T>> read,
        Func<T, ReadOnlyMemory<byte>> bytesOf,
        Predicate<Exception> isTransient,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        Progress delivered = default;
        for (int attempt = 1; ; attempt++)
        {
            Progress seen = default;
            await using IAsyncEnumerator<T> items = read().GetAsyncEnumerator(cancellation);
            while (true)
            {
                bool hasNext;
                try
                {
                    hasNext = await items.MoveNextAsync();
                }
                catch (Exception error) when (attempt < MaxAttempts && isTransient(error))
                {
                    cancellation.ThrowIfCancellationRequested();
                    break;
                }

                if ((!hasNext || seen.Count == delivered.Count) && seen != delivered)
                {
                    throw new IOException("it has changed between two attempts");
                }

                if (!hasNext)
                {
                    yield break;
                }

                seen = new Progress(seen.Count + 1, Crc32C.Compute(bytesOf(items.Current).Span, seen.Checksum));
                if (seen.Count > delivered.Count)
                {
                    delivered = seen;
                    yield return items.Current;
                }
            }
        }
    }

    private readonly record struct Progress(int Count, uint Checksum);
}
