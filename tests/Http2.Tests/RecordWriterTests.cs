using System.IO.Pipelines;
using System.Net.Sockets;

namespace WebEtcd.Http2.Tests;

/// <summary>The output below TLS.</summary>
public sealed class RecordWriterTests
{
    [Fact]
    public async Task Records_that_are_never_sent_end_the_connection()
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var records = new RecordWriter(new Pipe().Writer, socket);
        records.BeginCollecting();
        await records.WriteAsync(new byte[RecordWriter.MaxCollectedBytes], TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<IOException>(async () => await records.WriteAsync(new byte[1], TestContext.Current.CancellationToken));
    }
}
