using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.StateMachine.Apply;

/// <summary>Limits the records in the response to a write. It may differ between members, and never affects what is written.</summary>
/// <param name="IsUnused">Whether no caller waits on this member. Previous values and ranges are then not read.</param>
/// <param name="Meter">If it refuses a record, the write is completed, and the refusal takes the place of the response.</param>
public readonly record struct ResponseLimit(bool IsUnused, IReadMeter? Meter);
