using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>Writes a new key to a random member about once a second, and remembers which cluster has acknowledged which keys.</summary>
internal sealed class KeyWriter(JoinWorld world)
{
    private const int ValueBytes = 100;

    private readonly List<(ulong ClusterId, string Key)> _acknowledged = [];
    private int _number;

    /// <summary>When the last acknowledged write was sent.</summary>
    public long LastSentUs { get; private set; }

    public int Acknowledged => _acknowledged.Count;

    /// <summary>The keys that any cluster has acknowledged.</summary>
    public IEnumerable<string> Keys => _acknowledged.Select(write => write.Key);

    /// <summary>Gets the member, the key and the revision of each acknowledged write.</summary>
    public Action<MemberLife, string, long>? OnAcknowledged { get; init; }

    public Func<bool>? IsPaused { get; init; }

    /// <summary>Chooses the pods that clients know; null for all.</summary>
    public Func<Pod, bool>? IsKnown { get; set; }

    public void Start() => world.Scheduler.Every(WorldSettings.Second, Write);

    /// <summary>Returns a key that the cluster of this life has acknowledged, and that the life lacks; null if it has all.</summary>
    public string? FindMissingKey(MemberLife life)
    {
        HashSet<string> keys = KeysOf(life);
        return _acknowledged.FirstOrDefault(write => write.ClusterId == life.Runtime.Identity.ClusterId && !keys.Contains(write.Key)).Key;
    }

    /// <summary>Forgets the writes that this life lacks. An operator who forces a new cluster accepts their loss.</summary>
    public void GiveUpMissingKeys(MemberLife life)
    {
        HashSet<string> keys = KeysOf(life);
        _acknowledged.RemoveAll(write => !keys.Contains(write.Key));
    }

    /// <summary>Whether a pair is as it was written. The keys themselves are compared with the acknowledged ones.</summary>
    public static bool IsIntact(KeyValue pair) => pair is { Version: 1, Value.Length: ValueBytes } && !pair.Value.Span.ContainsAnyExcept((byte)0);

    public static HashSet<string> KeysOf(MemberLife life) => KeysOf(life.State);

    public static HashSet<string> KeysOf(EtcdStateMachine machine)
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0), KeysOnly = true };
        return [.. machine.Range(all).Kvs.Select(pair => pair.Key.ToStringUtf8())];
    }

    private bool Write()
    {
        Pod[] pods = [.. world.Pods.Where(pod => pod.Host.IsUp && IsKnown?.Invoke(pod) != false)];
        if (pods.Length > 0 && IsPaused?.Invoke() != true)
        {
            Pod pod = world.Scheduler.OneOf(pods);
            MemberLife life = pod.Host.Life!;
            pod.Volume.WasSentWrite = true;
            life.Enter(() => life.Threads.Run(() => PutAsync(life, pod.Volume, $"key-{++_number}")));
        }

        return true;
    }

    private async void PutAsync(MemberLife life, Volume volume, string key)
    {
        long sentUs = world.Scheduler.NowUs;
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(new byte[ValueBytes]) };
        var request = new InternalRaftRequest { Put = put };
        EntryOrigin.ReserveTime(request);
        Proposal proposal = life.Runtime.Consensus.Tracker.Register(request, CancellationToken.None);
        life.Runtime.Consensus.Inbox.Post(proposal);
        if ((await proposal.Completion).Response is PutResponse response)
        {
            volume.HasAcknowledged = true;
            OnAcknowledged?.Invoke(life, key, response.Header.Revision);
            _acknowledged.Add((life.Runtime.Identity.ClusterId, key));
            LastSentUs = Math.Max(LastSentUs, sentUs);
        }
    }
}
