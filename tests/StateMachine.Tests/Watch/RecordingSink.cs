using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine.Watch;

namespace WebEtcd.StateMachine.Tests.Watch;

/// <summary>Keeps the responses of a stream. It refuses them when a test says so or when <see cref="Room"/> is used up.</summary>
internal sealed class RecordingSink : IWatchSink
{
    private readonly Lock _gate = new();
    private readonly List<WatchResponse> _responses = [];

    /// <summary>Number of responses that it still accepts.</summary>
    public int Room { get; set; } = int.MaxValue;

    public Func<bool>? IsRefusing { get; set; }

    public bool HasMemory { get; set; } = true;

    public long FragmentBytes { get; private set; }

    public int Refusals { get; private set; }

    public IReadOnlyList<WatchResponse> Responses
    {
        get
        {
            lock (_gate)
            {
                return [.. _responses];
            }
        }
    }

    public bool TrySend(WatchResponse response)
    {
        lock (_gate)
        {
            if (Room == 0 || IsRefusing?.Invoke() == true)
            {
                Refusals++;
                return false;
            }

            Room -= Room == int.MaxValue ? 0 : 1;
            _responses.Add(response);
            return true;
        }
    }

    public bool HasRoomFor(int eventCount, long payloadBytes) => Room > 0;

    public bool HasRoomForLargeRevision() => HasMemory;

    public void CountFragments(long changeBytes) => FragmentBytes += changeBytes;

    /// <summary>Returns and removes the responses since the last call.</summary>
    public List<WatchResponse> Take()
    {
        lock (_gate)
        {
            List<WatchResponse> taken = [.. _responses];
            _responses.Clear();
            return taken;
        }
    }

    /// <summary>The same as short texts, for readable assertions.</summary>
    public List<string> TakeTexts() => Take().ConvertAll(Text);

    public static string Text(WatchResponse response)
    {
        var parts = new List<string> { $"#{response.WatchId}" };
        if (response.Created)
        {
            parts.Add("created");
        }

        if (response.Canceled)
        {
            parts.Add("canceled");
        }

        if (response.CompactRevision != 0)
        {
            parts.Add($"compact={response.CompactRevision}");
        }

        if (response.CancelReason.Length > 0)
        {
            parts.Add($"'{response.CancelReason}'");
        }

        if (response.Fragment)
        {
            parts.Add("fragment");
        }

        foreach (Event happened in response.Events)
        {
            string sign = happened.Type == Event.Types.EventType.Put ? "+" : "-";
            string previous = happened.PrevKv is null ? string.Empty : $"<{happened.PrevKv.Value.ToStringUtf8()}";
            parts.Add($"{sign}{happened.Kv.Key.ToStringUtf8()}@{happened.Kv.ModRevision}{previous}");
        }

        parts.Add($"rev={response.Header.Revision}");
        return string.Join(' ', parts);
    }
}
