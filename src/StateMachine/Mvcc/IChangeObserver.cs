using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Receives every change of a key. Called on the apply thread, partly under the lock of the key index, so it must be quick.</summary>
public interface IChangeObserver
{
    /// <summary>The changes that follow belong to this request.</summary>
    void OnRequest(InternalRaftRequest request);

    /// <param name="recordBytes">Size of the record that the change adds to the history.</param>
    /// <param name="growthBytes">How much the current keys and values grow; negative if they shrink.</param>
    void OnChange(ByteString key, int recordBytes, int growthBytes);
}
