using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Serilog.Core;
using Serilog.Events;
using Serilog.Formatting;

namespace WebEtcd.Node.Logs;

/// <summary>
/// Appends each line to the file that has the path at that moment. So another program may move, delete or truncate the file, as logrotate does,
/// and needs no signal. Only the thread of the log may call it.
/// </summary>
internal sealed partial class LogFileSink(string path, ITextFormatter formatter) : ILogEventSink, IDisposable
{
    // F_SETFL and O_APPEND of Linux.
    private const int SetStatusFlags = 4;
    private const int AppendFlag = 0x400;

    private FileStream? _file;

    public void Emit(LogEvent logEvent)
    {
        using var line = new StringWriter(CultureInfo.InvariantCulture);
        formatter.Format(logEvent, line);

        // A pipe stays open, since its reader ends when it is closed.
        if (_file is not { CanSeek: false })
        {
            Reopen();
        }

        try
        {
            _file?.Write(Encoding.UTF8.GetBytes(line.ToString()));
        }
        catch (IOException)
        {
            // The disk is full. The Logs page and the other outputs still get the line.
        }
    }

    public void Dispose() => _file?.Dispose();

    private void Reopen()
    {
        try
        {
            var current = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            _file?.Dispose();
            _file = current;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The node may not create files there. It writes to the moved file until logrotate has created the new one.
            return;
        }

        // .NET writes at the end that the file had when it was opened. A truncation just before the write would leave a hole of zero bytes.
        if (OperatingSystem.IsLinux() && _file.CanSeek)
        {
            _ = ControlFile(_file.SafeFileHandle, SetStatusFlags, AppendFlag);
        }
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int ControlFile(SafeFileHandle file, int command, int argument);
}
