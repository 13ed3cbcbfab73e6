using System.Text;
using System.Text.Json;
using WebEtcd.Node.Audit;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Audit;

/// <summary>Requests never wait for the disk of the audit log, and lost lines are reported.</summary>
public sealed class AuditLogTests : IDisposable
{
    private const int Room = 1000;
    private readonly BrokenOutput _output = new();
    private readonly CapturedLogs _logs = new();
    private readonly AuditLog _log;

    public AuditLogTests() => _log = new AuditLog(_output, TimeProvider.System, _logs, Room);

    [Fact]
    public void Stopping_writes_all_queued_lines()
    {
        _output.Hang();
        for (int i = 0; i < 50; i++)
        {
            Add($"line {i}");
        }

        _output.GoOn();
        _log.Dispose();
        Assert.Equal(Enumerable.Range(0, 50).Select(i => $"line {i}"), Lines());
        Assert.Equal((50, 0), (_log.Written.Value, _log.Dropped.Value));
    }

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Dropped_lines_are_counted_and_reported_later(bool isFull)
    {
        if (isFull)
        {
            _output.IsFull = true;
        }
        else
        {
            _output.Hang();
        }

        // 100 lines of 10 bytes fit.
        for (int i = 0; i < 150; i++)
        {
            Add($"line {i:0000}");
        }

        Assert.Equal(50, _log.Dropped.Value);
        await Patience.UntilAsync(() => _logs.Lines.Any(line => line.Text.Contains("Lines dropped since the start", StringComparison.Ordinal)));
        _output.IsFull = false;
        _output.GoOn();
        await Patience.UntilAsync(() => _output.Text.Contains("dropped", StringComparison.Ordinal) && _output.Text.Contains("line 0099", StringComparison.Ordinal));

        // The writer frees the room of lines after it has written them.
        await Patience.UntilAsync(() => _output.IsWriterWaiting);
        Add("line after");
        _log.Dispose();
        string[] lines = Lines();
        Assert.Equal([.. Enumerable.Range(0, 100).Select(i => $"line {i:0000}"), "line after"], lines.Where(line => line.StartsWith("line", StringComparison.Ordinal)));

        // There may be more than one line if the writer starts in between.
        JsonElement[] told = [.. lines.Where(line => line[0] == '{').Select(line => JsonElement.Parse(line))];
        Assert.Equal(50, told.Sum(line => line.GetProperty("dropped").GetInt64()));
        Assert.All(told, line => Assert.True(line.GetProperty("since").GetDateTimeOffset() <= line.GetProperty("time").GetDateTimeOffset()));
        Assert.Single(_logs.Lines);
    }

    [Fact]
    public async Task Stopping_does_not_wait_for_a_full_disk()
    {
        _output.IsFull = true;
        Add("one");
        await Patience.UntilAsync(() => _output.Failures > 0);
        Add("two");
        await Task.Run(_log.Dispose).Soon();
        Assert.Equal((0, 2), (_log.Written.Value, _log.Dropped.Value));
        Add("nobody writes this any more");
    }

    public void Dispose()
    {
        _log.Dispose();
        _logs.Dispose();
    }

    private void Add(string line) => _log.Add(Encoding.UTF8.GetBytes(line + "\n"));

    private string[] Lines() => _output.Text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
