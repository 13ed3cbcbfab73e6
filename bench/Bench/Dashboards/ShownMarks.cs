using System.Buffers.Text;
using System.Diagnostics;

namespace WebEtcd.Bench.Dashboards;

/// <summary>
/// Records when one page first showed each mark, a key with a number in its name. A page that shows a mark is up to date with the
/// earlier ones too, even if they have left its list. Thread-safe.
/// </summary>
internal sealed class ShownMarks
{
    public const string Folder = "late/";

    // The names count down, so that a list in the order of names begins with the newest mark.
    private const int FirstName = 9_999_999;

    private readonly Lock _lock = new();
    private readonly List<long> _shownAt = [];

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _shownAt.Count;
            }
        }
    }

    /// <param name="mark">Counts from 0.</param>
    public static string KeyOf(int mark) => FormattableString.Invariant($"{Folder}mark{FirstName - mark}");

    /// <param name="batch">A render batch, whose texts are in UTF-8.</param>
    public void Read(ReadOnlySpan<byte> batch, long receivedAt)
    {
        lock (_lock)
        {
            while (batch.IndexOf("mark9"u8) is >= 0 and var start)
            {
                batch = batch[(start + "mark".Length)..];
                bool isMark = batch.Length >= 7 && Utf8Parser.TryParse(batch[..7], out int _, out int digits) && digits == 7;
                while (isMark && _shownAt.Count <= FirstName - int.Parse(batch[..7]))
                {
                    _shownAt.Add(receivedAt);
                }
            }
        }
    }

    /// <summary>The milliseconds from each write until the page showed it, or until <paramref name="now"/> if it has not.</summary>
    public double[] DelaysMs(IEnumerable<long> writtenAt, long now)
    {
        lock (_lock)
        {
            return [.. writtenAt.Select((written, mark) =>
                Stopwatch.GetElapsedTime(written, mark < _shownAt.Count ? _shownAt[mark] : now).TotalMilliseconds)];
        }
    }
}
