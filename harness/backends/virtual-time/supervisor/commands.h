/* The top of the supervisor, which reads what schism asks for. */
#pragma once

void serve_commands(void);
