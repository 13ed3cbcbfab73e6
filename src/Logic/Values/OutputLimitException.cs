namespace WebEtcd.Logic.Values;

/// <summary>A writer has stopped, because its text would exceed the limit that its caller has set.</summary>
internal sealed class OutputLimitException() : Exception("The text would be too long.");
