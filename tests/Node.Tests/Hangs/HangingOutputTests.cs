using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Serilog.Core;
using Serilog.Events;
using WebEtcd.Node.Audit;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Notifications;
using WebEtcd.Node.Options;
using WebEtcd.Node.Tests.Audit;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Foundation;
using WebEtcd.Peers;
using WebEtcd.Peers.Links;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.Node.Tests.Hangs;

/// <summary>What a node waits for besides its data and its backups, while it hangs.</summary>
public sealed class HangingOutputTests : IDisposable
{
    private const string File = "file";

    private readonly ManualTime _time = new();
    private readonly HangingDisk _disk = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _disk.Resume();

    [Fact]
    public async Task A_log_output_is_a_finding_and_does_not_hold_the_end_of_the_process()
    {
        var output = new LogOutput("stderr", new DiskSink(_disk), _time);
        _disk.Hang(File);
        output.Emit(LineWith(""));
        await Patience.UntilAsync(() => !_disk.AwaitedPaths.IsEmpty);
        Assert.Empty(output.FindProblems());

        _time.Advance(OpenWaits.HangTime);
        Assert.Equal("The log output stderr hangs", Assert.Single(output.FindProblems()).Title);
        await LongWork.RunAsync(output.Dispose).Soon();
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_log_output_keeps_only_the_lines_that_fit_and_takes_new_ones_afterwards()
    {
        const int Fitting = 3;
        LogEvent line = LineWith(new string('x', LogOutput.MaxQueuedBytes / sizeof(char) / (Fitting + 1)));
        var sink = new DiskSink(_disk);
        var output = new LogOutput("stderr", sink, _time);
        _disk.Hang(File);
        output.Emit(line);
        await Patience.UntilAsync(() => !_disk.AwaitedPaths.IsEmpty);
        for (int i = 0; i < 100; i++)
        {
            output.Emit(line);
        }

        _disk.Resume();
        await Patience.UntilAsync(() => sink.Lines.Count >= 1 + Fitting);
        output.Emit(line);
        await LongWork.RunAsync(output.Dispose).Soon();
        Assert.Equal(1 + Fitting + 1, sink.Lines.Count);
    }

    [Fact]
    public async Task The_audit_log_is_a_finding_until_it_is_written()
    {
        var output = new BrokenOutput();
        using var log = new AuditLog(output, _time, NullLogger.Instance);
        output.Hang();
        log.Add([(byte)'\n']);
        await Patience.UntilAsync(() => output.IsWriterWaiting);

        _time.Advance(OpenWaits.HangTime);
        Assert.Equal(FindingCodes.AuditLogHangs, Assert.Single(log.FindProblems()).Code);
        output.GoOn();
        await Patience.UntilAsync(() => !log.FindProblems().Any());
    }

    [Fact]
    public async Task A_cached_read_keeps_its_last_value_and_takes_one_thread()
    {
        int reads = 0;
        var cached = new CachedRead<string>(() => _disk.Await($"{File}{++reads}"), maxAge: TimeSpan.Zero, patience: TimeSpan.Zero, _time);
        _disk.Hang(File);
        await Task.Run(() => Patience.UntilAsync(() => cached.Value == "file1" && !_disk.AwaitedPaths.IsEmpty)).Soon();
        Assert.Equal(("file1", 2), (cached.Value, reads));

        _disk.Resume();
        await Patience.UntilAsync(() => cached.Value != "file1");
    }

    [Fact]
    public async Task A_receiver_that_never_answers_is_named_in_the_view()
    {
        using var receiver = new TcpListener(IPAddress.Loopback, 0);
        receiver.Start();
        var time = new SteppedTime();
        using var sender = new NotificationSender(new Uri($"http://{receiver.LocalEndpoint}"), MessageFormat.Json, time, NullLogger.Instance);
        Task<NotificationResult> sent = sender.SendOnceAsync(MessageWriter.Test, new Reporter("n1", "c1"), Cancellation);
        using TcpClient connection = await receiver.AcceptTcpClientAsync(Cancellation).AsTask().Soon();

        time.Advance(TimeSpan.FromSeconds(10));
        Assert.False((await sent.Soon()).IsAccepted);
        Assert.Contains("did not answer within 10 seconds", sender.AddTo(new MemberView()).NotificationFailure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_resolver_that_never_answers_is_named_as_the_cause_of_a_failed_connection()
    {
        var never = new TaskCompletionSource<IPAddress[]>();
        var options = new PeerTransportOptions { DialTimeout = TimeSpan.FromMilliseconds(10), Lookup = (_, _) => never.Task };
        EtcdException error = await Assert.ThrowsAsync<EtcdException>(() => CallAsync(options, port: 1).Soon());
        Assert.Contains("no answer from the resolver for n2.invalid", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_address_from_the_resolver_is_tried()
    {
        using var peer = new TcpListener(IPAddress.Loopback, LoopbackPorts.Free());
        peer.Start();
        IPAddress[] addresses = [IPAddress.IPv6Loopback, IPAddress.Loopback];
        var options = new PeerTransportOptions { DialTimeout = Patience.Long, Lookup = (_, _) => Task.FromResult(addresses) };
        Task call = CallAsync(options, ((IPEndPoint)peer.LocalEndpoint).Port);
        (await peer.AcceptTcpClientAsync(Cancellation).AsTask().Soon()).Dispose();
        await Assert.ThrowsAsync<EtcdException>(call.Soon);
    }

    private static async Task CallAsync(PeerTransportOptions options, int port) =>
        await new PeerClient(options, new PlainPeerStreams()).CallUrlAsync(new Uri($"http://n2.invalid:{port}"), PeerMethod.Members, default, Cancellation);

    private static LogEvent LineWith(string text) =>
        new(default, LogEventLevel.Warning, null, MessageTemplate.Empty, [new LogEventProperty("Text", new ScalarValue(text))]);

    private sealed class DiskSink(HangingDisk disk) : ILogEventSink
    {
        public ConcurrentQueue<LogEvent> Lines { get; } = new();

        public void Emit(LogEvent logEvent)
        {
            disk.Await(File);
            Lines.Enqueue(logEvent);
        }
    }
}
