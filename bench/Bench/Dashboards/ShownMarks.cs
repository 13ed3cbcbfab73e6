using System.Buffers.Text;
using System.Diagnostics;
using Google.Protobuf;

namespace WebEtcd.Bench.Dashboards;

/// <summary>
/// Records when one page first showed each mark, a number in the name or the value of a key. A page that shows a mark is up to date with the
/// earlier ones too, even if they have left its list. Thread-safe.
/// </summary>
internal sealed class ShownMarks
{
    public const string Folder = "late/";

    // The names count down, so that a list in the order of names begins with the newest mark.
    private const int FirstName = 9_999_999;

    private readonly Lock _lock = new();
    private readonly List<long> _shownAt = [];
    private int _updates;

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

    /// <summary>The batches that have shown a newer mark.</summary>
    public int Updates => Volatile.Read(ref _updates);

    /// <param name="mark">Counts from 0.</param>
    public static string KeyOf(int mark) => Folder + NameOf(mark);

    /// <summary>A value that begins with the mark. A page that lists only a few of the written keys shows it with any of them.</summary>
    public static ByteString ValueOf(int mark, int length) => ByteString.CopyFromUtf8($"{NameOf(mark)} ".PadRight(length, 'v'));

    /// <param name="batch">A render batch, whose texts are in UTF-8.</param>
    public void Read(ReadOnlySpan<byte> batch, long receivedAt)
    {
        lock (_lock)
        {
            int known = _shownAt.Count;
            while (batch.IndexOf("mark9"u8) is >= 0 and var start)
            {
                batch = batch[(start + "mark".Length)..];
                bool isMark = batch.Length >= 7 && Utf8Parser.TryParse(batch[..7], out int _, out int digits) && digits == 7;
                while (isMark && _shownAt.Count <= FirstName - int.Parse(batch[..7]))
                {
                    _shownAt.Add(receivedAt);
                }
            }

            _updates += _shownAt.Count > known ? 1 : 0;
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

    private static string NameOf(int mark) => FormattableString.Invariant($"mark{FirstName - mark}");
}
