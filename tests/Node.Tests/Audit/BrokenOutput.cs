using System.Text;
using WebEtcd.Node.Audit;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>An output that fails or blocks until the test repairs it.</summary>
internal sealed class BrokenOutput : IAuditOutput
{
    private readonly StringBuilder _text = new();
    private readonly ManualResetEventSlim _answers = new(initialState: true);
    private volatile Thread? _writer;

    /// <summary>Simulates a full disk: writing fails.</summary>
    public bool IsFull { get; set; }

    public int Failures { get; private set; }

    /// <summary>Whether the thread that has written last is blocked or asleep.</summary>
    public bool IsWriterWaiting => _writer is { } writer && writer.ThreadState.HasFlag(ThreadState.WaitSleepJoin);

    public string Text
    {
        get
        {
            lock (_text)
            {
                return _text.ToString();
            }
        }
    }

    /// <summary>Simulates a disk that does not respond: writing blocks.</summary>
    public void Hang() => _answers.Reset();

    public void GoOn() => _answers.Set();

    public int Append(ReadOnlySpan<byte> lines)
    {
        _writer = Thread.CurrentThread;
        _answers.Wait();
        if (IsFull)
        {
            Failures++;
            throw new IOException("No space left on device");
        }

        lock (_text)
        {
            _text.Append(Encoding.UTF8.GetString(lines));
        }

        return lines.Length;
    }

    public void Dispose() => _answers.Dispose();
}
