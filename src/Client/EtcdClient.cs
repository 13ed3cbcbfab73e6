using System.Text;
using Grpc.Core;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <summary>
/// A client of an etcd or WebEtcd cluster. One is enough for a whole program, and any number of threads may use it at once. It connects with the first call.
/// </summary>
public sealed partial class EtcdClient : IEtcdClient, IAsyncDisposable, IDisposable
{
    /// <summary>Name of the client's <see cref="System.Diagnostics.ActivitySource"/> and <see cref="System.Diagnostics.Metrics.Meter"/>, for OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>.</summary>
    public const string TelemetryName = "WebEtcd.Client";

    private const int MaxNoteBytes = 256;

    // Shorter than the time limit of the health check.
    private static readonly TimeSpan LeaderSearchTime = TimeSpan.FromSeconds(1.5);

    private readonly CallRunner _runner;

    /// <summary>Percent-encoded, because gRPC allows only ASCII. Null in the client that owns the connections.</summary>
    private readonly string? _encodedNote;

    /// <summary>Creates a client for a cluster that needs neither a user nor certificates.</summary>
    /// <param name="endpoints">The addresses of members, separated by commas.</param>
    /// <exception cref="ArgumentException">An address is not valid.</exception>
    public EtcdClient(string endpoints)
        : this(new EtcdClientOptions { Endpoints = endpoints })
    {
    }

    /// <summary>Creates a client.</summary>
    /// <exception cref="ArgumentException">An option is not valid; the message says which and why.</exception>
    public EtcdClient(EtcdClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _runner = new CallRunner(options);
        Users = new UserCalls(_runner);
        Members = new MemberCalls(_runner);
        Maintenance = new MaintenanceCalls(_runner);
    }

    private EtcdClient(EtcdClient owner, string note)
    {
        _runner = owner._runner;
        _encodedNote = Uri.EscapeDataString(note);
        Users = owner.Users;
        Members = owner.Members;
        Maintenance = owner.Maintenance;
    }

    /// <summary>The member that currently receives the calls.</summary>
    public Uri Endpoint => _runner.Chooser.Current.Address;

    /// <summary>Users, roles and permissions.</summary>
    public IEtcdUsers Users { get; }

    /// <summary>The members of the cluster.</summary>
    public IEtcdMembers Members { get; }

    /// <summary>Maintenance: alarms, backups, and single members.</summary>
    public IEtcdMaintenance Maintenance { get; }

    internal CallRunner Runner => _runner;

    /// <summary>
    /// Returns a view of this client whose changes of keys carry a note, which WebEtcd shows beside their author. etcd ignores it.
    /// The view shares the connections, and needs no disposal.
    /// </summary>
    /// <param name="note">Why the changes are made: one line of at most 256 bytes in UTF-8; empty for none.
    /// The server also refuses a write whose note has a separator of lines, or overrides the direction of text.</param>
    /// <exception cref="ArgumentException">The note is too long, or has a control character.</exception>
    public IEtcdClient WithNote(string note)
    {
        ArgumentNullException.ThrowIfNull(note);

        // A header that is far too long could end the connection, which other calls share.
        return Encoding.UTF8.GetByteCount(note) > MaxNoteBytes || note.Any(char.IsControl)
            ? throw new ArgumentException($"A note must be one line of at most {MaxNoteBytes} bytes in UTF-8, without control characters", nameof(note))
            : new EtcdClient(this, note);
    }

    /// <summary>Reads the status of the current member. If that knows no leader while another member serves, the client moves on first.</summary>
    /// <exception cref="EtcdException">No member answered.</exception>
    public async Task<EtcdStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        (Calls.Endpoint member, EtcdStatus status) = await ReadStatusAsync(cancellationToken).ConfigureAwait(false);
        if (status.HasLeader)
        {
            return status;
        }

        await _runner.Chooser.CheckAsync(member).WaitAsync(LeaderSearchTime, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _runner.Chooser.Current == member ? status : (await ReadStatusAsync(cancellationToken).ConfigureAwait(false)).Status;
    }

    /// <summary>Closes the connections and ends watches and waiting calls. Leases that are still kept alive expire.</summary>
    public void Dispose()
    {
        if (_encodedNote is null)
        {
            _runner.Dispose();
        }
    }

    /// <inheritdoc cref="Dispose"/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private Func<Calls.Endpoint, CallOptions, T> Noted<T>(Func<Calls.Endpoint, CallOptions, T> call) =>
        _encodedNote is { Length: > 0 } ? CallHeaders.AddNote(call, _encodedNote) : call;

    private Task<(Calls.Endpoint Member, EtcdStatus Status)> ReadStatusAsync(CancellationToken cancellationToken) => _runner.RunAsync(
        Operation.Local("Status"),
        async (member, options) => (member, EtcdStatus.Of(await member.Maintenance.StatusAsync(new StatusRequest(), options).ConfigureAwait(false))),
        cancellationToken);
}
