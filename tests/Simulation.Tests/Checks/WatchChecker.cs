using WebEtcd.Shared.Protos;

namespace WebEtcd.Simulation.Tests.Checks;

/// <summary>
/// Checks watches for etcd's guarantees: ordered, unique, reliable (no event is missing), atomic (a revision comes in one response), resumable (a new watch
/// continues the history where the last one ended), bookmarkable (after a progress notification no event of its revision or an older one comes).
/// </summary>
internal sealed class WatchChecker(ModelHistory model)
{
    /// <summary>Returns the first violation as text, or null.</summary>
    /// <param name="mustBeLevel">All faults are over and the last watch had enough time to deliver every event.</param>
    public string? Check(WatchRecord record, bool mustBeLevel)
    {
        foreach (WatchSegment segment in record.Segments.Where(segment => segment.FirstRevision > 0))
        {
            bool isLast = segment == record.Segments[^1];
            if (Check(record, segment, mustBeLevel && isLast && segment.CompactedRevision == 0) is { } violation)
            {
                return $"client {record.Client}, which watches [{record.Key}, {record.RangeEnd}) at member {segment.Member} from revision {segment.FirstRevision}: {violation}";
            }
        }

        return null;
    }

    private string? Check(WatchRecord record, WatchSegment segment, bool mustBeLevel)
    {
        // All events below this revision were delivered or filtered out.
        long next = segment.FirstRevision;
        foreach (WatchResponse response in segment.Responses)
        {
            long shown = response.Header?.Revision ?? 0;
            if (response.Events.Count == 0)
            {
                if (!response.Created && !response.Canceled && shown > 0)
                {
                    if (Missing(record, next, shown) is { } missing)
                    {
                        return $"progress of revision {shown} comes before {missing}";
                    }

                    next = Math.Max(next, shown + 1);
                }

                continue;
            }

            if (CheckEvents(record, response, ref next) is { } violation)
            {
                return violation;
            }
        }

        return mustBeLevel && Missing(record, next, model.Revision) is { } lost ? $"{lost} never came" : null;
    }

    private string? CheckEvents(WatchRecord record, WatchResponse response, ref long next)
    {
        long first = response.Events[0].Kv.ModRevision;
        long last = response.Events[^1].Kv.ModRevision;
        if (first < next)
        {
            return $"revision {first} comes again, or too late, when {next} is next";
        }

        if (last > response.Header.Revision)
        {
            return $"events of revision {last} come with revision {response.Header.Revision}";
        }

        if (Missing(record, next, first - 1) is { } missing)
        {
            return $"revision {first} comes, and {missing} never did";
        }

        // The response must hold exactly the events of these revisions, in order.
        List<ModelEvent> expected = [];
        for (long revision = first; revision <= last; revision++)
        {
            expected.AddRange(model.EventsOf(revision).Where(record.Wants));
        }

        if (expected.Count != response.Events.Count)
        {
            return $"one response has [{string.Join(", ", response.Events)}], and revisions {first} to {last} are [{string.Join(", ", expected)}]";
        }

        for (int i = 0; i < expected.Count; i++)
        {
            if (!ModelHistory.IsSame(expected[i].Event, response.Events[i]) || !HasPrevious(record, expected[i], response.Events[i]))
            {
                return $"event {response.Events[i]} should be {expected[i]}";
            }
        }

        if (Missing(record, last + 1, response.Header.Revision) is { } skipped)
        {
            return $"a header with revision {response.Header.Revision} comes before {skipped}";
        }

        next = last + 1;
        return null;
    }

    private bool HasPrevious(WatchRecord record, ModelEvent expected, Event found)
    {
        if (!record.WithPrevious)
        {
            return found.PrevKv is null;
        }

        // A previous value that has been compacted is missing.
        return Equals(expected.Previous, found.PrevKv) || (found.PrevKv is null && model.Final.Compacted >= expected.Revision);
    }

    /// <summary>Returns the first event in the range of revisions that the watch should have delivered, or null.</summary>
    private string? Missing(WatchRecord record, long from, long to)
    {
        for (long revision = from; revision <= to; revision++)
        {
            if (model.EventsOf(revision).FirstOrDefault(record.Wants) is { } found)
            {
                return $"{found.Event} of revision {revision}";
            }
        }

        return null;
    }
}
