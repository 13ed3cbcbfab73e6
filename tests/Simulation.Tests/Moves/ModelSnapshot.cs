using WebEtcd.Peers;
using WebEtcd.Raft;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Moves;

/// <summary>
/// One transfer of a snapshot. It takes as long as the store of the plan would, and then hands over the real bytes, which are few.
/// As in <c>SnapshotTransfer</c>, it fails after some time without progress.
/// </summary>
internal sealed class ModelSnapshot
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly MoveWorld _world;
    private readonly MemberLife _sender;
    private readonly MemberLife _receiver;
    private readonly Message _message;
    private readonly Pipe _pipe;
    private ISnapshotSink? _sink;
    private Task? _installation;
    private long _progressUs;
    private bool _isOver;

    private ModelSnapshot(MoveWorld world, MemberLife sender, MemberLife receiver, Message message)
    {
        _world = world;
        _sender = sender;
        _receiver = receiver;
        _message = message;
        _progressUs = world.Scheduler.NowUs;
        _pipe = new Pipe(world, sender, receiver) { Progressed = () => _progressUs = world.Scheduler.NowUs };
    }

    public static void Start(MoveWorld world, MemberLife sender, SimulatedMember target, Message message)
    {
        if (target.Life is not { } receiver)
        {
            sender.Port.Handler.ReportSnapshot(target.Id, delivered: false);
            return;
        }

        // The transfer begins when the sender has a recent checkpoint.
        _ = sender.Port.Handler.RefreshSnapshotAsync();
        world.After(PollInterval, sender, new ModelSnapshot(world, sender, receiver, message).Begin);
    }

    private void Begin()
    {
        // A member receives one snapshot at a time.
        if (_world.Snapshots.GetValueOrDefault(_receiver) is { } earlier)
        {
            earlier.End(isDelivered: false, isReported: earlier._sender != _sender);
        }

        _world.Snapshots[_receiver] = this;
        using ISnapshotSource? source = _sender.Port.Handler.OpenSnapshot(_message.Snapshot!.Metadata.Index);
        if (source is null)
        {
            End(isDelivered: false);
            return;
        }

        byte[] data = new byte[source.Length];
        for (int offset = 0; offset < data.Length;)
        {
            offset += source.Read(offset, data.AsSpan(offset));
        }

        var header = new SnapshotHeader(_message, source.Manifest, data.Length);
        _pipe.Write(_world.Plan.StoreBytes, () => Install(header, data));
        Poll();
    }

    private void Install(SnapshotHeader header, byte[] data)
    {
        _sink = _receiver.Port.Handler.BeginReceive(header);
        _sink.Write(_sink.Received, data.AsSpan((int)_sink.Received));
        _installation = _sink.CompleteAsync(_message);
    }

    private void Poll()
    {
        bool hasStalled = _world.Scheduler.NowUs - _progressUs > ModelPort.Options.SnapshotRetryTime.TotalMicroseconds;
        bool hasNewProcess = _receiver.IsOver && _receiver.Member.Life is not null;
        if (_installation is { IsCompleted: true } || hasStalled || hasNewProcess)
        {
            End(isDelivered: _installation is { IsCompletedSuccessfully: true });
        }
        else if (!_isOver)
        {
            _world.After(PollInterval, _sender, Poll);
        }
    }

    private void End(bool isDelivered, bool isReported = true)
    {
        if (_isOver)
        {
            return;
        }

        _isOver = true;
        _pipe.Close();
        _sink?.Dispose();
        if (isReported)
        {
            MoveWorld.RunIn(_sender, () => _sender.Port.Handler.ReportSnapshot(_message.To, isDelivered));
        }
    }
}
