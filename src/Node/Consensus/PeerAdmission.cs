using WebEtcd.Raft;
using WebEtcd.Shared.Memory;

namespace WebEtcd.Node.Consensus;

/// <summary>
/// Slows other members down while this member cannot store or apply their entries as fast as they arrive. A message with entries first
/// waits, which stops its connection. If that does not help it is dropped, because heartbeats on the same connection must pass. The leader
/// repeats a dropped append; a dropped proposal times out. Called on the threads of the connections.
/// </summary>
/// <param name="share">Counts the entries that wait for the raft thread, or for the apply thread.</param>
/// <param name="isCheckpointOverdue">Whether the log must not grow.</param>
/// <param name="maxWaitMs">Far below the election timeout; 0 where no other thread could make room.</param>
internal sealed class PeerAdmission(MemoryShare share, Func<bool> isCheckpointOverdue, int maxWaitMs)
{
    private volatile bool _hasWaitedInVain;

    public static long PayloadBytesOf(IReadOnlyList<Entry> entries)
    {
        long bytes = 0;
        for (int i = 0; i < entries.Count; i++)
        {
            bytes += entries[i].Data.Length;
        }

        return bytes;
    }

    /// <summary>Returns false if the message must be dropped.</summary>
    public bool Admit(Message message)
    {
        if (message.Entries.Count == 0 || message.Type is not (MessageType.Append or MessageType.Propose))
        {
            return true;
        }

        if (HasRoom(factor: 1) || (!_hasWaitedInVain && WaitForRoom()))
        {
            _hasWaitedInVain = false;
            return true;
        }

        _hasWaitedInVain = true;
        if (message.Type == MessageType.Propose && HasRoom(Ceilings.Peers.Copies))
        {
            return true;
        }

        share.CountRefused();
        return false;
    }

    private bool HasRoom(int factor) => share.UsedBytes < factor * share.LimitBytes && !isCheckpointOverdue();

    private bool WaitForRoom()
    {
        // Polls, so that the raft thread and the apply thread need no lock to release bytes.
        share.CountDelayed();
        long deadline = Environment.TickCount64 + maxWaitMs;
        while (Environment.TickCount64 < deadline)
        {
            Thread.Sleep(1);
            if (HasRoom(factor: 1))
            {
                return true;
            }
        }

        return false;
    }
}
